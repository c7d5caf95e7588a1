// The parts of the storefront's model that the element uses.
import type {House as HouseClass} from '../house.js';

/** An entry of `items` in a request for a hold. */
export type Item = {seat: string, type: string} | {area: string, quantity: number, type: string};

export interface TicketType { index: number, name: string }

export interface Seat {
  id: string,
  category: number,
  restricted: boolean,
  space?: 'wheelchair' | 'companion',
}

/** A section or an area. */
export interface Part {
  id: string,
  title: string,
  area?: boolean,
  box?: object,
  category: number,
  zones: {free: number}[],
}

export type House = Omit<HouseClass, 'parts' | 'areas' | 'seats' | 'typesOf'> & {
  parts: Part[],
  areas: Part[],
  seats: Map<string, Seat>,
  categories: {index: number, name: string, color: string}[],
  types: TicketType[],
  typesOf(category: number): TicketType[],
};
