import { defined } from '../../core/defined';
import type { HostedBackup, HostedPart, HostedRestore, HostedState } from '../../core/model';
import type { Further, WireBackup, WireComponent, WireRestore } from './wire';

const STATES: Readonly<Record<string, HostedState>> = {
  STATUS_BACKING_UP: 'inProgress',
  STATUS_READY: 'ready',
  STATUS_ERROR: 'failed',
  STATUS_RESTORING: 'restoring',
};
const UUID = /-[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i;
/** Names of fields that may contain the reason for a failure. The documentation names none. */
const REASON = /err|message|reason|cause|detail|fail/i;

/** Maps a status of the service to a state. */
export function stateOf(status: string): HostedState {
  return STATES[status] ?? 'unknown';
}

/** Returns the label of a backup: its ID without the UUID at the end. */
export function labelOf(id: string): string {
  return id.replace(UUID, '');
}

/** Converts a backup from the API to the common form, and keeps all its fields. */
export function hostedBackup(backup: WireBackup): HostedBackup {
  const { id, version, timestamp, status, components, further } = backup;
  const state = stateOf(status);
  const created = fullTime(timestamp);
  const error = state === 'failed' ? causeOf(backup) : undefined;
  const restores = restoresOf(backup);
  const facts: Further = [
    ['DC/OS version', version],
    ['Timestamp', timestamp],
    ...further,
    ...components.flatMap(({ name, further: more }) => named(name, more)),
    ...backup.restores.flatMap(({ id: restore, further: more }) =>
      named(['restore', restore].filter(Boolean).join(' '), more),
    ),
  ];
  return {
    id,
    name: labelOf(id),
    state,
    stateText: status || 'not reported',
    ...(components.length > 0 && { parts: components.map(partOf) }),
    ...(restores.length > 0 && { restores }),
    restore: restorable(backup),
    ...defined({ created, error }),
    facts: facts.filter(([, value]) => value !== ''),
  };
}

/** Sorts newest first, and entries without a time last. */
export function newestFirst<T extends { timestamp: string }>(list: readonly T[]): T[] {
  const key = ({ timestamp }: T) => fullTime(timestamp) ?? '';
  return [...list].sort((a, b) => (key(a) < key(b) ? 1 : key(a) > key(b) ? -1 : 0));
}

/** Returns the restores of a backup, newest first. Without times, the last one listed counts as the newest. */
export function restoresOf({ restores }: WireBackup): HostedRestore[] {
  return newestFirst([...restores].reverse()).map((restore) => {
    const state = restoreState(restore);
    const words = restore.components.map(({ name, status }) => `${name} ${status}`);
    const at = fullTime(restore.timestamp);
    const error = state === 'failed' ? causeOf(restore) : undefined;
    return {
      state,
      stateText: restore.status || words.join(', ') || 'not reported',
      ...defined({ at }),
      parts: restore.components.map(partOf),
      ...defined({ error }),
    };
  });
}

/** Finds the backup that is being made or restored. There is at most one. */
export function atWork(list: readonly WireBackup[]): WireBackup | undefined {
  return list.find(isAtWork);
}

/** Whether the backup is being made or restored. */
export function isAtWork(backup: WireBackup): boolean {
  const states = [stateOf(backup.status), ...restoresOf(backup).map(({ state }) => state)];
  return states.some((state) => state === 'inProgress' || state === 'restoring');
}

/** Returns the service's reason for a failure, from any field that may contain it. */
export function causeOf(
  of: Pick<WireBackup, 'components' | 'further'> | WireRestore,
): string | undefined {
  const said = of.components.flatMap(({ name, status, further }) => {
    if (stateOf(status) !== 'failed' && further.every(([key]) => !REASON.test(key))) return [];
    const reasons = further.filter(([key]) => REASON.test(key));
    const words = (reasons.length > 0 ? reasons : further).map(([, value]) => value);
    return words.length === 0 ? [] : [`${name}: ${words.join('; ')}`];
  });
  const own = of.further.filter(([key]) => REASON.test(key)).map(([, value]) => value);
  return [...own, ...said].join('; ') || undefined;
}

/** Formats the status of a backup and its components: "marathon STATUS_READY". */
export function wordsOf({ status, components }: Pick<WireBackup, 'status' | 'components'>): string {
  const parts = components.map(({ name, status: word }) => `${name} ${word}`).join(', ');
  return [status, parts === '' ? '' : `(${parts})`].filter(Boolean).join(' ') || 'nothing';
}

/** Like `backupStatusText`, with the status of the newest restore. */
export function allWordsOf(backup: WireBackup): string {
  const restore = restoresOf(backup)[0]?.stateText;
  return wordsOf(backup) + (restore === undefined ? '' : `, restore ${restore}`);
}

function restorable(backup: WireBackup): true | string {
  const { status } = backup;
  const state = stateOf(status);
  if (state === 'inProgress') return 'It is not finished.';
  if (state === 'failed') return 'It failed, so it can’t be restored.';
  if (isAtWork(backup)) return 'It is being restored.';
  if (state === 'ready') return true;
  return `It has an unknown status: ${status || 'none'}.`;
}

function restoreState({ status, components }: WireRestore): HostedState {
  if (status !== '') return stateOf(status);
  const states = components.map((component) => stateOf(component.status));
  for (const state of ['failed', 'restoring', 'inProgress', 'unknown'] as const) {
    if (states.includes(state)) return state;
  }
  return states.length > 0 ? 'ready' : 'unknown';
}

function partOf({ name, status, further }: WireComponent): HostedPart {
  const state = stateOf(status);
  const error =
    state === 'failed'
      ? causeOf({ components: [{ name, status, further }], further: [] })
      : undefined;
  return {
    name,
    state,
    stateText: status || 'not reported',
    ...defined({ error: error?.slice(name.length + 2) }),
  };
}

function named(of: string, further: Further): Further {
  return further.map(([name, value]) => [`${of}: ${name}`, value]);
}

const TIME =
  /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d:\d\d)(?:\.(\d+))?\s*(Z|[+-]\d\d:?\d\d)?(?:\s+[A-Z]{3,4})?$/;

/**
 * Converts a time to UTC with all nine decimal places, so that times sort as text. `Date` would keep only three.
 *
 * @param raw RFC 3339, or as Go prints it: `2019-03-18 23:06:41.836197172 +0000 UTC`
 * @returns ISO 8601; undefined for an invalid time, and for Go's zero time, which means "not set"
 */
export function fullTime(raw: string): string | undefined {
  const [, date = '', time = '', fraction = '', offset = 'Z'] = TIME.exec(raw.trim()) ?? [];
  const zone = offset.replace(/^([+-]\d\d)(\d\d)$/, '$1:$2');
  const at = new Date(`${date}T${time}${zone}`);
  if (Number.isNaN(at.getTime()) || at.getUTCFullYear() <= 1) return undefined;
  return `${at.toISOString().slice(0, 19)}.${fraction.slice(0, 9).padEnd(9, '0')}Z`;
}
