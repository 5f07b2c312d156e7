import { isUtf8 } from 'node:buffer';
import { hasCode } from '../../../core/errors';
import { applicableLines, info, warning } from '../../../core/model/planLines';
import type {
  Contents,
  ContentsObject,
  PreparedUndo,
  Undoer,
  UndoNote,
  UndoOutcome,
  UndoRequest,
  UndoWrite,
} from '../../../core/ports';
import type { PlanCode } from '../../../core/model/planCodes';
import type { ConsulClient } from '../api/client';
import type { ConsulConnections } from '../connections';
import { keyOfPath, KV_FOLDER } from '../contents/records';
import { IntentionRestore, writableFields } from './intentions';
import { setFields } from './setFields';
import { ObjectWriter, writableConfig } from './objectWriter';
import { NOT_UTF8_REASON, objectPlanLines } from './objectChecks';
import { failureOf, isUnconfirmed, isUnreachable, outcomeOf } from '../../shared/objects/outcomes';
import { indexOf, undoKeys } from './undoKeys';

const INTENTION_FOLDER = 'intention/';
/** Since Consul 1.9, intentions are stored in configuration entries. */
const INTENTION_ENTRY_FOLDER = 'config/service-intentions/';

/** Consul accepts an entry only after those that it depends on. Other kinds come last. */
const CONFIG_ORDER = [
  'proxy-defaults',
  'service-defaults',
  'service-resolver',
  'service-splitter',
  'service-router',
];

/** Undoes changes to keys, configuration entries and intentions. */
export function createConsulUndoer({ client: openClient }: ConsulConnections): Undoer {
  return {
    restoresExactly: true,
    version: (now) => String(indexOf(now)),
    same: async (one, other) =>
      (await areWrittenAlike(one, other)) && !(await differInLegacyMetadata(one, other)),
    wasRewritten: (to, now) => indexOf(to) !== indexOf(now),
    prepare: async (request, { signal }) => prepare(await openClient(), request, signal),
  };
}

async function prepare(
  client: ConsulClient,
  { writes: all, from, to, now, reports }: UndoRequest,
  signal: AbortSignal,
): Promise<PreparedUndo> {
  const someHave = (folder: string) => [from, to, now].some((one) => hasObjects(one, folder));
  const isMigrated = someHave(INTENTION_FOLDER) && someHave(INTENTION_ENTRY_FOLDER);
  const notes = new Map<string, UndoNote>();
  for (const write of all) {
    const obstacle = await obstacleOf(write, isMigrated);
    const reason = obstacle ?? (await remarkOf(write));
    if (reason !== undefined)
      notes.set(write.path, { reason, ...(obstacle !== undefined && { cannot: true }) });
  }
  const writes = all.filter(({ path }) => notes.get(path)?.cannot !== true);
  const keys = writes.filter(({ kind }) => kind === 'key');
  const records = writes.filter(({ kind }) => kind !== 'key');
  const objects = [
    ...keys.map(({ path }) => ({ key: keyOfPath(path).toString() })),
    ...(await Promise.all(
      records.map(async (one) => ({ json: await jsonOf(one.from ?? one.now) })),
    )),
  ];
  return {
    notes,
    items: applicableLines(
      ...(await objectPlanLines(client, objects, reports, signal)),
      isMigrated &&
        warning(
          'consul.intentionsMigrated',
          "Changes to intentions can't be compared or undone",
          'Consul has changed how it stores intentions. To get one back, restore it from the earlier backup.',
        ),
      records.some(({ kind }) => kind === 'intention') &&
        readAgainLine('consul.intentionsReadAgain', 'Intentions have no check-and-set', 'written'),
      records.some((one) => one.kind === 'config' && one.from === undefined) &&
        readAgainLine(
          'consul.entriesReadAgain',
          'Consul before 1.11 ignores check-and-set when it deletes a configuration entry',
          'deleted',
        ),
    ),
    async write(report, context, stop) {
      await undoKeys(new ObjectWriter(client), keys, report, context.signal, stop);
      await undoRecords(client, records, report, context.signal, stop);
    },
  };
}

function readAgainLine(code: PlanCode, title: string, verb: string) {
  const detail = `Each is read again just before it is ${verb}. A change between these two requests would be lost.`;
  return info(code, title, detail);
}

function hasObjects(contents: Contents, folder: string): boolean {
  return contents.list(folder, { limit: 1 }).entries.length > 0;
}

/** Returns why an object can't be written. */
async function obstacleOf(
  { path, kind, from, now }: UndoWrite,
  isMigrated: boolean,
): Promise<string | undefined> {
  if (![KV_FOLDER, 'config/', INTENTION_FOLDER].some((folder) => path.startsWith(folder)))
    return 'Undo does not support objects in a namespace or partition.';
  if (isMigrated && (kind === 'intention' || path.startsWith(INTENTION_ENTRY_FOLDER)))
    return 'Consul has changed how it stores intentions.';
  if (from && now && (await areWrittenAlike(from, now)))
    return 'Only the metadata of its intentions differs. Consul does not accept that metadata in a configuration entry.';
  if (kind !== 'key') return undefined;
  if (!isUtf8(keyOfPath(path))) return NOT_UTF8_REASON;
  // Consul would accept the write, but the owner of the lock relies on the key.
  return now?.facts['Session'] === undefined
    ? undefined
    : 'A session has locked it. Undo it after the lock is released.';
}

async function remarkOf({ kind, from, now }: UndoWrite): Promise<string | undefined> {
  if (from === undefined) return undefined;
  if (kind === 'config') {
    const legacy = [...(await legacySourcesOf(from)), ...(await legacySourcesOf(now))];
    return legacy.length === 0
      ? undefined
      : 'Its intentions lose their IDs and metadata. After that, Consul accepts changes to them only by name.';
  }
  if (kind === 'intention') return now === undefined ? 'It gets a new ID.' : undefined;
  return from.facts['Session'] === undefined ? undefined : 'Its lock is not restored.';
}

/**
 * Entries also depend on each other through their content, e.g. a router on the subset of a resolver. So a rejected
 * entry is tried again, as long as others could be written in the meantime.
 */
async function undoRecords(
  client: ConsulClient,
  records: readonly UndoWrite[],
  report: (outcome: UndoOutcome) => void,
  signal: AbortSignal,
  stop: AbortSignal,
): Promise<void> {
  let pending = records.toSorted((a, b) => rankOf(a) - rankOf(b));
  while (pending.length > 0) {
    const rejected = new Map<UndoWrite, unknown>();
    for (const write of pending) {
      if (stop.aborted) return;
      try {
        report(outcomeOf(write.path, await writeRecord(client, write, signal)));
      } catch (error) {
        if (hasCode(error, /^consul\.(serverError|notConsul)$/) && !isUnconfirmed(error))
          rejected.set(write, error);
        else report(failureOf(write.path, error));
        if (isUnreachable(error)) throw error;
      }
    }
    if (rejected.size === pending.length) {
      for (const [{ path }, error] of rejected) report(failureOf(path, error));
      return;
    }
    pending = [...rejected.keys()];
  }
}

/** Deletions come first, in reverse order. */
function rankOf({ path, from }: UndoWrite): number {
  const at = CONFIG_ORDER.findIndex((kind) => path.startsWith(`config/${kind}/`));
  const rank = 1 + (at < 0 ? CONFIG_ORDER.length : at);
  return from === undefined ? -rank : rank;
}

/** @returns false if the object has changed since it was read */
async function writeRecord(
  client: ConsulClient,
  { kind, from, now }: UndoWrite,
  signal: AbortSignal,
): Promise<boolean> {
  const json = await jsonOf(from ?? now);
  const index = indexOf(now);
  if (kind === 'intention') {
    const intentions = new IntentionRestore(client);
    return from ? intentions.writeAt(json, index, signal) : intentions.delete(json, index, signal);
  }
  const writer = new ObjectWriter(client);
  return from ? writer.writeConfig(json, index, signal) : writer.deleteConfig(json, index, signal);
}

async function jsonOf(object: ContentsObject | undefined): Promise<Record<string, unknown>> {
  const text = (await object?.content(true))?.bytes.toString() ?? '{}';
  return JSON.parse(text) as Record<string, unknown>;
}

/** Lists the intentions of an entry that were written with the API from before Consul 1.9. */
async function legacySourcesOf(entry: ContentsObject | undefined) {
  const { Sources } = await jsonOf(entry);
  const sources = Array.isArray(Sources) ? (Sources as Record<string, unknown>[]) : [];
  return sources.filter(({ LegacyID }) => LegacyID !== undefined);
}

/** Only intentions with an ID have their own metadata, so an entry that an undo has written never differs in it. */
async function differInLegacyMetadata(...entries: ContentsObject[]): Promise<boolean> {
  const texts = new Set<string>();
  for (const entry of entries) {
    const metadata = (await legacySourcesOf(entry)).map(({ LegacyMeta }) =>
      setFields(LegacyMeta, 'Meta'),
    );
    if (metadata.length > 0) texts.add(JSON.stringify(metadata));
  }
  return texts.size > 1;
}

async function areWrittenAlike(one: ContentsObject, other: ContentsObject): Promise<boolean> {
  const isRecord = one.kind === 'config' || one.kind === 'intention';
  return isRecord && (await writableText(one)) === (await writableText(other));
}

/** Leaves out the IDs, times and hashes that Consul sets itself. */
async function writableText(object: ContentsObject): Promise<string> {
  const json = await jsonOf(object);
  return JSON.stringify(
    object.kind === 'intention' ? writableFields(json, false) : writableConfig(json),
  );
}
