package chart

// Parse parses and validates a chart in the native format. On failure it returns an *Error with a JSON pointer for each
// problem.
func Parse(body []byte) (*Chart, []Warning, error) {
	r := &reader{}
	value := r.decode(body)
	if err := r.err(); err != nil {
		return nil, nil, err
	}
	c := r.nativeChart(value)
	if err := r.err(); err != nil {
		return nil, nil, err
	}
	return finish(c, &r.report)
}

func (r *reader) nativeChart(value any) *Chart {
	if object, _ := value.(map[string]any); object["format"] != any(Format) {
		r.problem((*location)(nil).member("format"), "must be %q; %s", Format, supportedFormats)
		return nil
	}
	object := r.object(value, nil, "format", "name", "width", "height", "focal", "categories", "sections", "areas")
	c := &Chart{Format: Format, Name: r.name(object, nil, "name")}
	c.Width, c.Height = r.number(object, nil, "width"), r.number(object, nil, "height")
	c.Focal = r.point(object, nil, "focal")
	var root *location
	for i, value := range r.list(object, nil, "categories", CategoriesMax) {
		loc := root.member("categories").item(i)
		if members := r.object(value, loc, "name", "color"); members != nil {
			c.Categories = append(c.Categories, Category{r.name(members, loc, "name"), r.name(members, loc, "color")})
		}
	}
	for i, value := range r.list(object, nil, "sections", SectionsMax) {
		if r.full() {
			return c
		}
		c.Sections = append(c.Sections, r.section(value, root.member("sections").item(i)))
	}
	for i, value := range r.list(object, nil, "areas", AreasMax) {
		c.Areas = append(c.Areas, r.area(value, root.member("areas").item(i)))
	}
	return c
}

func (r *reader) section(value any, loc *location) Section {
	members := r.object(value, loc, "id", "name", "category", "rows")
	if members == nil {
		return Section{}
	}
	s := Section{ID: r.name(members, loc, "id"), Name: r.name(members, loc, "name"),
		Category: r.optionalName(members, loc, "category"), from: loc}
	for i, value := range r.list(members, loc, "rows", SeatsMax) {
		if r.full() {
			break
		}
		s.Rows = append(s.Rows, r.row(value, loc.member("rows").item(i)))
	}
	return s
}

func (r *reader) row(value any, loc *location) Row {
	members := r.object(value, loc, "name", "category", "blocks", "seats")
	if members == nil {
		return Row{}
	}
	row := Row{Name: r.name(members, loc, "name"), Category: r.optionalName(members, loc, "category"), from: loc}
	row.Seats = r.seats(members, loc)
	for i, value := range r.list(members, loc, "blocks", SeatsMax) {
		at := loc.member("blocks").item(i)
		if block := r.object(value, at, "seats"); block != nil {
			row.Blocks = append(row.Blocks, Block{r.seats(block, at)})
		}
	}
	return row
}

func (r *reader) seats(object map[string]any, loc *location) []Seat {
	list := r.list(object, loc, "seats", SeatsMax)
	if list == nil {
		return nil
	}
	seats := make([]Seat, 0, len(list))
	for i, value := range list {
		if r.full() {
			break
		}
		at := loc.member("seats").item(i)
		members := r.object(value, at, "name", "x", "y", "category", "flags", "companions")
		if members == nil {
			continue
		}
		seats = append(seats, Seat{
			Name: r.name(members, at, "name"), X: r.number(members, at, "x"), Y: r.number(members, at, "y"),
			Category: r.optionalName(members, at, "category"),
			Flags:    r.names(members, at, "flags", 8), Companions: r.names(members, at, "companions", 8), from: at,
		})
	}
	return seats
}

func (r *reader) area(value any, loc *location) Area {
	members := r.object(value, loc, "id", "name", "category", "capacity", "polygon")
	if members == nil {
		return Area{}
	}
	a := Area{ID: r.name(members, loc, "id"), Name: r.name(members, loc, "name"),
		Category: r.name(members, loc, "category"), from: loc}
	capacity, ok := members["capacity"].(float64)
	if !ok || capacity != float64(int(capacity)) || capacity < 1 || capacity > CapacityMax {
		r.problem(loc.member("capacity"), "must be a whole number from 1 to %d", CapacityMax)
	} else {
		a.Capacity = int(capacity)
	}
	for i, value := range r.list(members, loc, "polygon", PolygonMax) {
		at := loc.member("polygon").item(i)
		pair, _, ok := asList(value, 2)
		if !ok || len(pair) != 2 {
			r.problem(at, "must be a pair of numbers")
			continue
		}
		a.Polygon = append(a.Polygon, [2]float64{r.coordinate(pair[0], at.item(0)), r.coordinate(pair[1], at.item(1))})
	}
	return a
}
