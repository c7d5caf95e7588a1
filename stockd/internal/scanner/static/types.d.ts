// The data that the scanner's modules exchange with each other and with the API. Numeric times are Unix milliseconds.

export type Direction = 'in' | 'out';

export interface Session {
  link: string;
  gate: string;
  rehearsal: boolean;
  event: {id: string, name: string, time_zone?: string};
  /** The SHA-256 hash of the link's secret, which recognises the link when it is opened without a network. */
  fingerprint?: string;
}

export interface TicketType { name: string; days: boolean; windows: [from: number, until: number][] }
export interface Rules {
  event: string;
  keys: string[];
  withdrawn_keys?: string[];
  names: string;
  period: [from: number, until: number];
  types: TicketType[];
}

export type TicketRow = [
  id: string, short: string, seat: number, label: string, type: number, voidReason: string, hash: string, holder: string,
];
export type SeatRow = [seat: number, inside: number, at: number, gate: string];

/** A page of the ticket list, or of the changes to it. */
export interface Page {
  reset?: boolean;
  more?: boolean;
  rehearsal?: boolean;
  next: string;
  rules: Rules;
  tickets: TicketRow[];
  seats: SeatRow[];
}

/** The latest scan of a seat that was not undone. */
export interface SeatState { inside: boolean; at: number; gate: string }

/** A scanned code, or the ID of a ticket that was looked up. */
export type Input = {code: string} | {ticket: string};

export interface Verdict {
  result: string;
  direction?: Direction;
  ticket?: string;
  seat?: number;
  label?: string;
  type?: string;
  holder?: string;
  reentry?: boolean;
  /** Whether the phone decided without the server. */
  offline?: boolean;
  reason?: string;
  previous?: {gate: string, at: string | number};
  valid_from?: string | number;
  valid_until?: string | number;
}

/** A verdict of this phone. `before` is the seat's state that an undo restores. */
export interface Scan extends Verdict {
  id: string;
  direction: Direction;
  at: number;
  before?: SeatState;
  undone?: boolean;
}

/** A scan or undo of this phone that the ticket list does not reflect yet. */
export interface Change {
  key?: number;
  scope: string;
  /** The ID of the scan. */
  id: string;
  action: Direction | 'undo';
  ticket: string;
  seat: number;
  at: number;
  /** The state of the seat after the change. */
  state: SeatState;
  /** Whether the server has confirmed the change. */
  synced: boolean;
}

export interface Conflict {
  kind: string;
  short?: string;
  label?: string;
  scan: {id: string, gate: string, at: string};
  previous?: {gate: string, at: string};
}

export interface Match {
  ticket: string;
  short: string;
  label: string;
  type: string;
  name?: string;
  void: string;
  transferred?: boolean;
  inside: boolean;
}
