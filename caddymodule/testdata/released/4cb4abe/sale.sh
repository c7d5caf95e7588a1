# An event with a waiting room and day tickets, which the box office sells.
printf '%s\n' 'section;row;seat;category;capacity' 'S;1;'{1..8}';A;' 'Lawn;;;Standing;20' >park.csv
bin/stockd event create park.csv --slug fest --name Fest --starts-at "2090-08-04 18:00" --ends-at "2090-08-06 23:00" \
	--time-zone Europe/Berlin --currency EUR --price A=50 --price Standing=20 --room fest --open
bin/stockd event change fest --add-type saturday --price A/saturday=30 --days saturday=2090-08-05
bin/stockd event sell fest --method cash --seats S-1-1 --type saturday
bin/stockd event sell fest --method cash --area Lawn --quantity 2 --type adult | tee lawn.txt
bin/stockd event postpone fest --starts-at "2090-08-04 19:00" --message "An hour later."
