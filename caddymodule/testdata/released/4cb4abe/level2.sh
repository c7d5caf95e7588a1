# The features of format level 2: tax rates, sales on invoice, deposits and goods.
bin/stockd event change fest --price A/adult=107+2.38 --tax-rate 7 --fee-tax-rate 19 --tax-included
bin/stockd event sell fest --method invoice --seats S-1-3 --type adult --reference "PO 17" \
	--billing-name "Example GmbH" --billing-address "Musterweg 1" --billing-country DE >invoice.txt
bin/stockd till pay "$(grep -om1 'ord_[0-9a-f-]*' invoice.txt)" 100.00 EUR --reference "SEPA 1"
bin/stockd till deposit 40.00 EUR --reference "slip 1"
printf '%s\n' sku,name,quantity,price 'EU42,Runner 42,10,139.00' >shoes.csv
bin/stockd event create shoes.csv --goods --name Shoes --slug drop --currency EUR --holds key --open
bin/stockd event sell drop --method card --area EU42 --reference 004712 >goods.txt
bin/stockd event refund "$(grep -om1 'ord_[0-9a-f-]*' goods.txt)" --no-restock --reason damaged
