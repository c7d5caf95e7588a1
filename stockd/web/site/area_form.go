package site

// area is a general admission area of an event.
type area struct{ ID, Name, Category string }

// areaField is the quantity field for one ticket type of an area, in the form without JavaScript.
type areaField struct {
	ticketCount
	Label string
}

// AreaFields returns a field for each ticket type of each area, up to the number that a form may have. The fields keep
// the quantities of a submitted form.
func (v view) AreaFields(submitted seatForm) (fields []areaField) {
	for _, a := range v.About.Areas {
		for _, p := range v.About.Prices {
			if p.Category != a.Category || len(fields) == formFieldsMax {
				continue
			}
			field := areaField{ticketCount{Area: a.ID, Type: p.Type}, v.areaLabel(a, p)}
			for _, count := range submitted.Party {
				if count.Area == a.ID && count.Type == p.Type {
					field.N = count.N
				}
			}
			fields = append(fields, field)
		}
	}
	return fields
}

func (v view) areaLabel(a area, p price) string {
	label := a.Name
	if len(v.About.Types) > 1 {
		label += " · " + typeName(v.Language, p.Type)
	}
	return label + " · " + v.Language.Money(p.Face+p.Fee+p.Tax, v.About.Currency)
}

// areaItems returns the items of a hold request for the form's general admission tickets.
func (w seatForm) areaItems() (items []map[string]any) {
	for _, count := range w.Party {
		if count.Area != "" && count.N > 0 {
			items = append(items, map[string]any{"area": count.Area, "type": count.Type, "quantity": count.N})
		}
	}
	return items
}
