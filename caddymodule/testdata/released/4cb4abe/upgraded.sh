# Run by the current code on what the other scripts left, after 548a8fb/upgraded.sh.
bin/stockd event sell fest --method cash --seats S-1-8 --type saturday
bin/stockd event refund "$(grep -om1 'ord_[0-9a-f-]*' lawn.txt)"
bin/stockd room list
bin/stockd feed status
bin/stockd till show
bin/stockd till invoices
bin/stockd invoice make
