# Run by both versions: a gate scans the ticket $CODE with the bundle and the log that the release wrote.
bin/stockd gate check --rehearse --gate north --log north.log "$CODE" || test $? = 1
