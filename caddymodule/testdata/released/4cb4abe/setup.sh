# Runs after 548a8fb/setup.sh.
cat >>stockd.toml <<END
feed = true
keep_feed = "3650d"
external_providers = ["shop"]
END
