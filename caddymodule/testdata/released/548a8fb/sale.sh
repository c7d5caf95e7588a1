# Run by a release: a sale that leaves charts, sale codes, tickets, gate files, exports and checkpoints.
printf '%s\n' 'section;row;seat;category;capacity' 'N;1;'{1..4}';A;' 'N;2;'{1..4}';A;' 'Floor;;;Standing;20' >hall.csv
bin/stockd event create hall.csv --slug gala --name Gala --starts-at "2090-07-24 20:00" \
	--time-zone Europe/Berlin --currency EUR --price A=50 --price Standing=20+1.50 --open
bin/stockd event import hall.json | cut -d' ' -f1 >chart.id
bin/stockd event change gala --add-type member --price A/member=45.00 --access member=code
bin/stockd event codes create gala members --count 2 --uses 2 --type member >codes.txt
bin/stockd event allocation gala sponsor --access key
bin/stockd event move gala --to sponsor --rows N-2 --reason contract
bin/stockd event sell gala --method cash --seats N-1-1,N-1-2 --out tickets.pdf | tee sold.txt
printf '%s\n' 'name;email;tickets;seats;note' 'Guest;guest@example.org;1;;press' >guests.csv
bin/stockd event invite gala guests.csv --allocation sponsor
bin/stockd gate fetch gala --out gate.json
bin/stockd export transfers --format jsonl --out before
bin/stockd business-day | grep -o 'open day, [0-9-]*' | cut -d' ' -f3 >day.txt
bin/stockd close-day --day "$(cat day.txt)" --key closer.key --publish checkpoints.jsonl
bin/stockd prove 1 >proof.json
