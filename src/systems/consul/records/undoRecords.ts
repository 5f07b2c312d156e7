import type { PlanLine } from '../../../core/model/plan';
import type { PlanCode } from '../../../core/model/planCodes';
import { applicableLines, info, warning } from '../../../core/model/planLines';
import type {
  ContentsObject,
  UndoNote,
  UndoOutcome,
  UndoRequest,
  UndoWrite,
} from '../../../core/ports';
import { sleepUnlessCancelled } from '../../../core/util/retry';
import { type ConsulClient, unlessDenied } from '../api/client';
import { type DatacenterRole, readDatacenterRole } from '../federation';
import { sourcesOf, writableEntry } from './configEntries';
import { writableIntention } from './intentions';
import { primaryLines } from './primaryLines';
import { type Json, RecordApi, type RecordAtPath, type RecordWrite } from './recordApi';
import { isWritableRecord, RecordStores } from './recordStores';
import { writeRecords } from './recordWriter';
import { comparedText, setFields } from '../contents/setFields';

const INTENTION_FOLDER = 'intention/';
/** Since Consul 1.9, intentions are stored in configuration entries. */
const INTENTION_ENTRY_FOLDER = 'config/service-intentions/';
const COPY_TIMEOUT_MS = 10_000;
const COPY_POLL_MS = 200;

interface RecordUndo {
  notes: Map<string, UndoNote>;
  lines: PlanLine[];
  write(
    report: (outcome: UndoOutcome) => void,
    signal: AbortSignal,
    stop: AbortSignal,
  ): Promise<void>;
}

/** Prepares the undo of configuration entries and intentions. */
export async function prepareRecordUndo(
  client: ConsulClient,
  all: readonly UndoWrite[],
  { from, to, now, choices }: UndoRequest,
  signal: AbortSignal,
): Promise<RecordUndo> {
  const someHave = (folder: string) =>
    [from, to, now].some((contents) => contents.list(folder, { limit: 1 }).entries.length > 0);
  const isMigrated = someHave(INTENTION_FOLDER) && someHave(INTENTION_ENTRY_FOLDER);
  const role: DatacenterRole =
    all.length === 0 ? { is: 'unknown' } : await readDatacenterRole(client, signal);
  const stores = new RecordStores(new RecordApi(client, role, signal));
  const notes = new Map<string, UndoNote>();
  const writes: RecordWrite[] = [];
  for (const undo of all) {
    const write = (await obstacleOf(undo, isMigrated)) ?? (await writeOf(undo, role, stores));
    if (typeof write === 'string') {
      notes.set(undo.path, { reason: write, cannot: true });
      continue;
    }
    writes.push(write);
    const reason = remarkOf(write);
    if (reason !== undefined) notes.set(undo.path, { reason });
  }
  return {
    notes,
    lines: applicableLines(
      ...primaryLines(role, writes, choices.accept),
      isMigrated &&
        warning(
          'consul.intentionsMigrated',
          "Changes to intentions can't be compared or undone",
          'Consul has changed how it stores intentions. To get one back, restore it from the earlier backup.',
        ),
      writes.some(({ path }) => path.startsWith(INTENTION_FOLDER)) &&
        readAgainLine('consul.intentionsReadAgain', 'Intentions have no check-and-set', 'written'),
      writes.some(({ path, json }) => path.startsWith('config/') && json === undefined) &&
        readAgainLine(
          'consul.entriesReadAgain',
          'Consul before 1.11 ignores check-and-set when it deletes a configuration entry',
          'deleted',
        ),
    ),
    async write(report, writing, stop) {
      const done = new Set<string>();
      const reportAndKeep = (outcome: UndoOutcome) => {
        if (outcome.result === 'done') done.add(outcome.path);
        report(outcome);
      };
      const api = new RecordApi(client, role, writing);
      await writeRecords(api, writes, reportAndKeep, () => stop.aborted);
      const written = writes.filter(({ path }) => done.has(path));
      if (role.is === 'secondary') await unlessDenied(waitForCopies(client, written, writing));
    },
  };
}

function readAgainLine(code: PlanCode, title: string, verb: string) {
  const detail = `Each is read again just before it is ${verb}. A change between these two requests would be lost.`;
  return info(code, title, detail);
}

/** Returns why a record can't be written. */
async function obstacleOf(
  { path, kind, from, now }: UndoWrite,
  isMigrated: boolean,
): Promise<string | undefined> {
  if (!isWritableRecord(path)) return 'Undo does not support objects in a namespace or partition.';
  if (isMigrated && (kind === 'intention' || path.startsWith(INTENTION_ENTRY_FOLDER)))
    return 'Consul has changed how it stores intentions.';
  return from && now && (await areWrittenAlike(from, now))
    ? 'Only the metadata of its intentions differs. Consul does not accept that metadata in a configuration entry.'
    : undefined;
}

/** The plan has compared the copy in a secondary datacenter, so the original must be the same. A text says that it is not. */
async function writeOf(
  { path, from, now }: UndoWrite,
  role: DatacenterRole,
  stores: RecordStores,
): Promise<RecordWrite | string> {
  const json = from && (await jsonOf(from));
  const seen = now && { ...(await jsonOf(now)), ModifyIndex: Number(now.facts['ModifyIndex']) };
  if (role.is !== 'secondary') return { path, json, found: seen };
  const found = await stores.of(path).read(path);
  return (await matches(stores, { path, json: seen, found }))
    ? { path, json, found }
    : `The primary datacenter "${role.primary}" has another version of it. Undo it after that version has arrived here.`;
}

async function matches(stores: RecordStores, { path, json, found }: RecordWrite): Promise<boolean> {
  if (json === undefined || found === undefined) return json === found;
  const { differences } = await stores.of(path).assess({ path, json, found }, new Map());
  return differences.length === 0;
}

/** The backup after an undo is of the secondary datacenter, and has to show what was written in the primary. */
async function waitForCopies(
  client: ConsulClient,
  written: readonly RecordAtPath[],
  signal: AbortSignal,
): Promise<void> {
  let pending = written;
  for (let waited = 0; pending.length > 0 && waited < COPY_TIMEOUT_MS; waited += COPY_POLL_MS) {
    if (waited > 0) await sleepUnlessCancelled(COPY_POLL_MS, signal);
    const copies = new RecordStores(new RecordApi(client, { is: 'unknown' }, signal));
    const found = await copies.readAll(pending.map(({ path }) => path));
    const arrived = await Promise.all(
      pending.map(({ path, json }) => matches(copies, { path, json, found: found.get(path) })),
    );
    pending = pending.filter((_, at) => !arrived[at]);
  }
}

function remarkOf({ path, json, found }: RecordWrite): string | undefined {
  if (json === undefined) return undefined;
  if (path.startsWith(INTENTION_FOLDER)) return found ? undefined : 'It gets a new ID.';
  return [json, found ?? {}].flatMap(legacySourcesOf).length === 0
    ? undefined
    : 'Its intentions lose their IDs and metadata. After that, Consul accepts changes to them only by name.';
}

async function jsonOf(object: ContentsObject): Promise<Json> {
  return JSON.parse((await object.content(true)).bytes.toString()) as Json;
}

/** Lists the intentions of an entry that were written with the API from before Consul 1.9. */
function legacySourcesOf(entry: Json): Json[] {
  return sourcesOf(entry).filter(({ LegacyID }) => LegacyID !== undefined);
}

/** Whether two configuration entries or intentions differ only in what Consul sets itself. False for other objects. */
export async function areSameRecords(a: ContentsObject, b: ContentsObject): Promise<boolean> {
  return (await areWrittenAlike(a, b)) && !(await differInLegacyMetadata(a, b));
}

/** Only intentions with an ID have their own metadata, so an entry that an undo has written never differs in it. */
async function differInLegacyMetadata(...entries: ContentsObject[]): Promise<boolean> {
  const texts = new Set<string>();
  for (const entry of entries) {
    const metadata = legacySourcesOf(await jsonOf(entry)).map(({ LegacyMeta }) =>
      setFields(LegacyMeta, 'Meta'),
    );
    if (metadata.length > 0) texts.add(JSON.stringify(metadata));
  }
  return texts.size > 1;
}

async function areWrittenAlike(a: ContentsObject, b: ContentsObject): Promise<boolean> {
  const isRecord = a.kind === 'config' || a.kind === 'intention';
  return isRecord && (await writableText(a)) === (await writableText(b));
}

async function writableText(object: ContentsObject): Promise<string> {
  const json = await jsonOf(object);
  return comparedText(
    object.kind === 'intention' ? writableIntention(json, false) : writableEntry(json),
  );
}
