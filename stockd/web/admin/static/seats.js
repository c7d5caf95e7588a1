// The stock on the map: holding seats back, releasing them now or later, allocations and standing areas.
import {get, keepFresh, pathOf} from './api.js';
import {element, fill, div, button, card, figures, hint, redraw, rowButton, table, twoLines} from './dom.js';
import {choice, grid, optionsOf} from './form.js';
import {accessWords, count, number, sum, when, zoneOf} from './format.js';
import {colourOf, swatch} from './hall.js';
import {move, moveSome, changeAccess, changeCapacity, callOff} from './moves.js';
import {SeatMap} from './seatmap.js';
import {Stock, legend, stateWords} from './stock.js';

const markOf = (allocation) => (allocation.no ? [...allocation.name][0].toUpperCase() : '');

/** Selects seats without the map. */
function byName({sections, categories, seats}, map) {
  const rowsOf = (id) => [['', 'All'],
    ...new Set(sections.filter((s) => !id || s.id === id).flatMap((s) => [...s.rows.keys()]))];
  const onsubmit = (e) => {
    e.preventDefault();
    const wanted = [...new FormData(f)].filter(([, value]) => value);
    map.choose(seats.filter((seat) => wanted.every(([name, value]) => seat[name] === value)));
  };
  const f = element('form', {id: 'by-name', className: 'stack', onsubmit},
    choice('Section', 'section', [['', 'All'], ...sections.map((s) => [s.id, s.name])],
      {onchange: (e) => fill(f.elements.row, optionsOf(rowsOf(e.target.value)))}),
    grid(choice('Row', 'row', rowsOf('')), choice('Category', 'category', [['', 'All'], ...categories])),
    element('button', {className: 'quiet'}, 'Add to the selection'));
  return card('Select by name', f);
}

function summary(seats) {
  const rows = [...Map.groupBy(seats, (s) => `${s.section_name}, row ${s.row}`)];
  const named = rows.slice(0, 4).map(([row, list]) => `${row} (${list.length})`).join(' · ');
  return rows.length > 4 ? `${named} and ${count(rows.length - 4, 'more row')}` : named;
}

function totals({allocations: all}) {
  const free = (open) => number(sum(all.filter((a) => (a.access === 'everybody') === open), 'free'));
  return figures([['Sold', number(sum(all, 'sold')), `of ${number(sum(all, 'capacity'))}`],
    ['In baskets', number(sum(all, 'held'))], ['Free for everybody', free(true)], ['Held back', free(false)]]);
}

/** The tables below the map. act makes the action of a button from a dialog of moves.js. */
function tables(stock, moves, act) {
  const {event, allocations, hall} = stock;
  const areas = hall.areas.filter((area) => event.prices.some((p) => p.category === area.category));
  const [title, size] = event.goods ? ['Items', '#Units'] : ['Standing areas', '#Places'];
  return [
    card('Allocations', table('Allocations', ['Name', 'Who may buy', size, '#Sold', '#In baskets', '#Free', ''],
      allocations.map((a) => [[swatch(colourOf(a.no), markOf(a)), a.name], accessWords[a.access], a.capacity, a.sold,
        a.held, a.free, [a.no > 0 && rowButton('Access', `to ${a.name}`, act(changeAccess, a)),
          rowButton(a.no ? 'Release' : 'Hold back', a.name, act(moveSome, a))]]))),
    areas.length > 0 && card(title, table(title, ['Name', 'Free', size, '#Sold', ''],
      areas.map((area) => [area, stock.shares(area)]).map(([area, shares]) => [area.name,
        shares.map((s) => `${number(s.free)} ${s.name}`).join(' · '), sum(shares, 'capacity'), sum(shares, 'sold'),
        [rowButton('Capacity', `of ${area.name}`, act(changeCapacity, area)),
          rowButton('Hold back', `in ${area.name}`, act(moveSome, allocations[0], area))]]))),
    card('Planned releases', table('Planned releases', ['When', 'What', 'Planned by', ''], moves.map((m) => [
      when(m.at, zoneOf(event)), twoLines(m.what, m.reason), m.person,
      m.state === 'planned' ? rowButton('Call off', m.what, act(callOff, m)) : 'Under way',
    ]), {empty: 'Nothing is planned. Press “Release” and give a time.'})),
  ];
}

export async function seatsTab({event, signal}) {
  const planned = async () =>
    (await get(pathOf(event, '/moves'))).moves.filter((m) => m.state === 'planned' || m.state === 'running');
  const [stock, first] = await Promise.all([Stock.of(event), planned()]);
  const [top, key, below] = [div(''), div(''), div('stack')];
  const chosen = element('div', {id: 'selection', role: 'status'});

  const draw = (moves) => {
    const {allocations} = stock;
    redraw(top, allocations, () => totals(stock));
    redraw(key, allocations, () => legend(allocations.map((a) => [a.name, colourOf(a.no), markOf(a)]), 'Sold'));
    redraw(below, [allocations, moves], () => tables(stock, moves, act));
    map.choose([]);
  };
  const refresh = async () => draw((await Promise.all([planned(), stock.read()]))[0]);
  const act = (dialog, ...about) => async () => { if (await dialog(stock, ...about)) await refresh(); };
  const moveChosen = (submit, to, properties) => button(submit, async () => {
    const seats = [...map.chosen];
    const title = `${submit} ${count(seats.length, 'seat')}`;
    const what = () => stock.namesOf(seats);
    if (await move(stock, {title, submit, to, what}, hint(summary(seats)))) map.clear();
    await refresh();
  }, properties);
  const hold = moveChosen('Hold back', '', {id: 'hold-back', className: 'primary'});
  const release = moveChosen('Release', 'public', {id: 'release'});
  const clear = button('Clear', () => map.clear(), {className: 'quiet small'});

  const map = new SeatMap(stock.hall, {
    signal,
    look: (place) => (place.allocation ? {
      colour: colourOf(place.allocation.no), mark: markOf(place.allocation), state: place.state,
      text: `${place.category} · ${place.allocation.name} · ${stateWords[place.state]}`,
    } : {colour: colourOf(0), note: stock.shares(place).map((s) => `${number(s.free)} ${s.name}`).join(' · ')}),
    pressed: (area) => act(moveSome, stock.allocations[0], area)(),
    changed: () => {
      const seats = [...map.chosen];
      const [size, text] = [count(seats.length, 'seat'), summary(seats) || 'Drag over free seats on the map.'];
      redraw(chosen, [size, text], () => [div('big', size), hint(text)]);
      hold.disabled = clear.disabled = !seats.length;
      release.disabled = !seats.some((s) => s.allocation.no);
    },
  });
  draw(first);
  keepFresh(signal, refresh, stock.every);
  return [top, stock.hall.seats.length > 0 && div('split', div('card', key, map.root),
    div('stack', card(['Selection', clear], chosen, div('buttons', hold, release)), byName(stock.hall, map))), below];
}
