package eventflags

// SettingFlags holds the flags that event create and event change share.
type SettingFlags struct {
	Holds            *string `enum:"public,key" placeholder:"WHO" help:"Who may hold: public, or key for API keys only."`
	ExternalInvoices *bool   `negatable:"" help:"Issue invoices for externally paid orders."`
	ExternalMail     *bool   `negatable:"" help:"Mail the tickets of externally paid orders."`
	DayFlags
}

// Fields returns the request fields of the flags that were given.
func (f *SettingFlags) Fields() map[string]any {
	fields := map[string]any{}
	if f.Holds != nil {
		fields["holds"] = *f.Holds
	}
	for name, on := range map[string]*bool{"external_invoices": f.ExternalInvoices, "external_mail": f.ExternalMail} {
		if on != nil {
			fields[name] = *on
		}
	}
	f.AddDays(fields)
	return fields
}
