import { zoneOffset } from './timeZone';

/** Why there is no result, and what to do. */
export interface TimeProblem {
  problem: { message: string; next: string };
}

/** `2026-12-15 14:00:00`, as the zone's clocks showed it. */
export function wallTimeText(time: number, zone: string): string {
  return new Date(time + zoneOffset(time, zone)).toISOString().slice(0, 19).replace('T', ' ');
}

/** `2026-12-15 14:00:00 (Europe/Berlin)`. */
export function zonedTimeText(time: number, zone: string): string {
  return `${wallTimeText(time, zone)} (${zone})`;
}
