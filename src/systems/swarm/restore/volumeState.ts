import { createHash } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import * as z from 'zod';
import { isCancellation } from '../../../core/errors';
import type { RestoreChoices } from '../../../core/model';
import type { Looks, PlannedChange } from '../../../core/plan';
import type { RunContext } from '../../../core/ports';
import { policyOf } from '../../../core/restoreChoices';
import { rm, writeFileAtomic } from '../../../vault/patient';
import { readText } from '../../../vault/smallFile';
import type { NodeEngine } from '../../shared/docker/cluster/engines';
import type { RunHelpers } from '../../shared/docker/cluster/helperContainers';
import { labelledSchema } from '../../shared/docker/cluster/wire';
import type { DockerEngine } from '../../shared/docker/engine/engine';
import { InnerTar } from '../archive/contentReader';
import { definitionId, RESTORED_LABEL } from '../archive/layout';
import { isAsRestored } from './lostTimes';
import { otherNames, type SourceContent, type VolumeState } from './model';
import { nodeOf } from './planner';
import type { Work } from './work';

const recordSchema = z.object({
  version: z.literal(2),
  /** For people who look into the file. */
  node: z.string(),
  volume: z.string(),
  /** Another volume of the same name has another. */
  identity: z.string(),
  /** `begun`: what is in it may be half of it. */
  state: z.enum(['begun', 'done']),
  /** Of the content that is put in, or was. */
  sha256: z.string(),
});
type VolumeRecord = z.infer<typeof recordSchema>;

/**
 * What restores have done with volumes, a file each: labels of a volume can't be changed once it is there, and its
 * content does not tell whether it is whole. A record counts only for the very volume it was written for.
 */
export class RestoreJournal {
  private readonly folder: string;

  /** @param state folder of this user's state */
  constructor(state: string) {
    this.folder = join(state, 'swarm-restores');
  }

  /** @param engine id of the engine, as it tells it */
  async read(engine: string, volume: string): Promise<VolumeRecord | undefined> {
    try {
      return recordSchema.parse(JSON.parse(await readText(this.file(engine, volume))));
    } catch {
      // None, or one that was not written by us: nothing is known.
      return undefined;
    }
  }

  async write(engine: string, record: Omit<VolumeRecord, 'version'>): Promise<void> {
    await mkdir(this.folder, { recursive: true, mode: 0o700 });
    const text = `${JSON.stringify({ version: 2, ...record }, undefined, 2)}\n`;
    await writeFileAtomic(this.file(engine, record.volume), text, { mode: 0o600 });
  }

  async forget(engine: string, volume: string): Promise<void> {
    await rm(this.file(engine, volume), { force: true });
  }

  private file(engine: string, volume: string): string {
    const name = createHash('sha256').update(`${engine}\0${volume}`).digest('hex').slice(0, 32);
    return join(this.folder, `${name}.json`);
  }
}

/** Bytes of volumes that are read to compare them, when the person says nothing. */
const COMPARE_BYTES = 2 ** 30;
/** Milliseconds for which a comparison serves plans with other choices: what uses a volume goes on writing. */
const FRESH = 60_000;
/** A tar that is longer holds more than one folder. */
const EMPTY_BYTES = 64 << 10;

const volumeSchema = labelledSchema.extend({ CreatedAt: z.string().nullish() });

/** What tells a volume from another one of the same name: what we gave it, or as much as the engine knows. */
export async function identityOf(
  engine: DockerEngine,
  volume: string,
  signal: AbortSignal,
): Promise<string> {
  const path = `/volumes/${encodeURIComponent(volume)}`;
  const { CreatedAt, Labels } = await engine.json(
    path,
    { purpose: 'describe a volume', signal },
    volumeSchema,
  );
  return Labels?.[RESTORED_LABEL] ?? CreatedAt ?? '';
}

/** An engine's own id; its host name where it has none. */
export function engineId({ info, node }: NodeEngine): string {
  return typeof info['ID'] === 'string' && info['ID'] !== '' ? info['ID'] : node;
}

interface Comparison extends Pick<Work, 'source' | 'live' | 'choices'> {
  /** The backup, for volumes that can't be compared by their sums. */
  open: () => Promise<Readable>;
  journal: RestoreJournal;
  helpers: RunHelpers;
  looks?: Looks | undefined;
}

/** What volumes hold by the target's id, and what was read to know it. */
export interface Compared {
  states: Map<string, VolumeState>;
  looks: Looks;
}

/**
 * Finds out what the volumes hold that are there already by reading them, up to a limit, and comparing their sums.
 * Answer `compareVolumes`: `all` reads them whatever their size, `none` reads none. The journal only adds why a volume
 * differs: what a restore has put in may be gone or changed by now.
 *
 * @param looks of a plan before: what is fresh there is not read again
 */
export async function volumeStates(
  changes: readonly PlannedChange[],
  { source, open, live, choices, journal, helpers, looks: before = {} }: Comparison,
  context: RunContext,
): Promise<Compared> {
  const states = new Map<string, VolumeState>();
  const looks: Record<string, Looks[string]> = {};
  const answer = choices.answers?.['compareVolumes'];
  let budget = answer === 'all' ? Infinity : answer === 'none' ? 0 : COMPARE_BYTES;
  for (const { id, name, chosen, target } of changes) {
    const content = source.contents.get(id);
    const definition = source.definitions.find((one) => one.id === id);
    if (!chosen || definition?.kind !== 'volume') continue;
    const node = nodeOf(definition.node ?? '', { source, target: live.target, choices });
    const engine = node === undefined ? undefined : live.engines.get(node.name);
    if (node === undefined || engine === undefined) continue;
    for (const wanted of namesToLookAt({ id, name, target }, choices)) {
      const there = definitionId('volume', wanted, node.name);
      if (states.has(there) || !live.target.definitions.some((one) => one.id === there)) continue;
      const expected = content?.bytes;
      if (content?.sha256 === undefined || expected === undefined) continue;
      const identity = await identityOf(engine.engine, wanted, context.signal);
      const recorded = await fromJournal(journal, engine, wanted, identity, content.sha256);
      const key = [engineId(engine), wanted, identity, content.sha256].join(' ');
      const known = freshState(before[key], context);
      if (known === undefined && expected > budget) {
        if (recorded !== undefined) states.set(there, recorded);
        continue;
      }
      if (known === undefined) budget -= expected;
      const at = context.clock.now().getTime();
      const found = known ?? (await compare(engine, wanted, content, { helpers, open }, context));
      const isTold = found === 'differs' || found === 'unknown' || recorded === 'begun';
      states.set(there, found !== 'same' && isTold ? (recorded ?? found) : found);
      // As old as the reading: many plans in a row do not keep it fresh.
      looks[key] = known === undefined ? { found, at } : (before[key] ?? { found, at });
    }
  }
  return { states, looks };
}

/** Names under which what is there decides: with a name of its own, nothing hangs on what has the old one. */
function namesToLookAt(
  { id, name, target }: { id: string; name: string; target: string | undefined },
  choices: RestoreChoices,
): Set<string> {
  const explicit = choices.rename?.[id];
  const names =
    explicit !== undefined
      ? [explicit]
      : policyOf(choices, id) === 'rename'
        ? [name, otherNames(name).next().value]
        : [name];
  return new Set(target === undefined ? names : [...names, target]);
}

const COMPARED = ['same', 'differs', 'empty'] as const;

/** What was found a short while ago. */
function freshState(look: Looks[string] | undefined, { clock }: RunContext) {
  if (look === undefined || Math.abs(clock.now().getTime() - look.at) > FRESH) return undefined;
  return COMPARED.find((state) => state === look.found);
}

async function fromJournal(
  journal: RestoreJournal,
  engine: NodeEngine,
  volume: string,
  identity: string,
  sha256: string,
): Promise<'begun' | 'restored' | undefined> {
  const record = await journal.read(engineId(engine), volume);
  if (record?.identity !== identity) return undefined;
  if (record.state === 'begun') return 'begun';
  return record.sha256 === sha256 ? 'restored' : undefined;
}

async function compare(
  { engine, node }: NodeEngine,
  volume: string,
  content: SourceContent,
  { helpers, open }: { helpers: RunHelpers; open: () => Promise<Readable> },
  { signal, log, progress }: RunContext,
): Promise<VolumeState> {
  const phase = `Comparing the volume ${volume} on ${node}`;
  const total = content.bytes ?? 0;
  const passed = (done: number) => progress({ phase, done, total, unit: 'bytes' });
  try {
    passed(0);
    const own = await helpers.on(engine);
    return await own.use({ volume }, signal, async (container) => {
      const state = await stateOf(await own.read(container, signal), volume, content, passed);
      if (state !== 'differs' || content.lostTimes === undefined) return state;
      const isSame = await isAsRestored(open, content, await own.read(container, signal));
      return isSame ? 'same' : state;
    });
  } catch (error) {
    if (signal.aborted || isCancellation(error)) throw error;
    log.warn(`The volume ${volume} could not be compared: ${String(error)}`);
    return 'unknown';
  }
}

/** @throws `snapshot.truncated` where a tar was cut before it told of a file */
export async function stateOf(
  body: Readable,
  volume: string,
  { bytes: expected = 0, sha256 }: SourceContent,
  passed: (bytes: number) => void,
): Promise<VolumeState> {
  const hash = createHash('sha256');
  const tar = new InnerTar(volume);
  let bytes = 0;
  for await (const chunk of body as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    // More than the backup has is something else, whatever follows.
    if (bytes > Math.max(expected, EMPTY_BYTES)) {
      body.destroy();
      return 'differs';
    }
    hash.update(chunk);
    tar.push(chunk);
    passed(bytes);
  }
  if (hash.digest('hex') === sha256) return 'same';
  const { files, links, special, directories } = tar.counts;
  if (files + links + special > 0 || directories > 1) return 'differs';
  // An engine that dies ends its answer like one that is whole.
  tar.finish();
  return 'empty';
}
