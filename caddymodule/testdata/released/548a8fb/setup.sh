# Run by a release: key files and the ledger.
for name in room secrets; do bin/stockd keys new --out $name.keys; done
bin/stockd keys rotate secrets.keys --out new.keys && mv new.keys secrets.keys
bin/stockd keys internal --out internal.key
bin/stockd keys gossip --out gossip.key
bin/stockd keys authority --out ca.key --days 36500
bin/stockd keys certificate ca.key 127.0.0.1 --out n1.pem --days 36000
bin/stockd keys closer --out closer.key
bin/stockd mail templates mails
bin/stockd migrate
bin/stockd apikey create ops --person "Operator" --role ops --out api.key
cat >>stockd.toml <<END
tls_cert_file = "n1.pem"
tls_ca_file = "ca.crt"
keep_names = "90d"
END
