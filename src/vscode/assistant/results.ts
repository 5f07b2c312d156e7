import * as z from 'zod';
import type { PolicyBackup } from '../../core/backups/policyBackup';
import { zoneOffset } from '../../core/time/timeZone';
import { MASK } from '../../core/util/redact';
import type { ToolContext } from './tool';
import type { DatedBackup } from '../../core/backups/datedBackup';

/** Of one list, as JSON. A longer result would crowd out the conversation. */
const MAX_LIST_LENGTH = 20_000;
const MAX_TEXT_LENGTH = 500;

/** The inputs of a tool whose main list can be long. */
export const PAGING = {
  limit: z.int().min(1).max(200).optional(),
  offset: z.int().min(0).optional(),
};

export interface Page<T> {
  total: number;
  items: T[];
  /** Set if items follow. */
  cut?: string;
}

/** Returns a part of a list, and says how to get the rest. */
export function pageOf<T, Shown>(
  all: readonly T[],
  { limit = 50, offset = 0 }: { limit?: number | undefined; offset?: number | undefined },
  show: (item: T) => Shown,
): Page<Shown> {
  const items: Shown[] = [];
  let length = 0;
  for (const item of all.slice(offset, offset + limit)) {
    const shown = show(item);
    length += JSON.stringify(shown).length;
    if (length > MAX_LIST_LENGTH && items.length > 0) break;
    items.push(shown);
  }
  const end = offset + items.length;
  const cut = `${all.length - end} more are not shown. For the next ones, set "offset" to ${end}.`;
  return { total: all.length, items, ...(end < all.length && { cut }) };
}

/** Returns the start of a list that can't be paged, or undefined if it is empty. */
export function firstOf<T, Shown>(
  all: readonly T[],
  limit: number,
  show: (item: T) => Shown,
): Page<Shown> | undefined {
  if (all.length === 0) return undefined;
  const { total, items, cut } = pageOf(all, { limit }, show);
  return { total, items, ...(cut && { cut: `${total - items.length} more are not shown.` }) };
}

/** Limits a name or a title. */
export function shownText(text: string): string {
  return text.length > MAX_TEXT_LENGTH ? `${text.slice(0, MAX_TEXT_LENGTH)}… (cut)` : text;
}

/** An object that has no name but its secret has a digest of that secret in its path, which could confirm a guess. */
export function withoutDigest(path: string): string {
  return path.replace(/(?<=\/secret-)[0-9a-f]{16}$/, MASK);
}

export function shownPath(path: string): string {
  return shownText(withoutDigest(path));
}

/** `2026-12-15T14:00:00+01:00`. */
export function shownTime(time: number | string, { zone }: Pick<ToolContext, 'zone'>): string {
  const utc = new Date(time).getTime();
  const offset = zoneOffset(utc, zone);
  const clock = new Date(Math.abs(offset)).toISOString().slice(11, 16);
  return `${new Date(utc + offset).toISOString().slice(0, 19)}${offset < 0 ? '-' : '+'}${clock}`;
}

/** Names a backup. An import whose state has no known time gets none. */
export function shownBackupRef(
  backup: Omit<DatedBackup, 'created'> & { created: number | string },
  context: ToolContext,
): { id: string; time: string } {
  return { id: backup.id, time: backup.undated ? 'unknown' : shownTime(backup.created, context) };
}

/** A partial rehearsal has neither passed nor failed. */
export function shownRehearsal(
  { at, isGood, isPartial }: NonNullable<PolicyBackup['rehearsed']>,
  context: Pick<ToolContext, 'zone'>,
) {
  const time = shownTime(at, context);
  return isPartial
    ? { time, partial: 'Not proved: that the restored data can be read.' }
    : { time, passed: isGood };
}
