import { createHash } from 'node:crypto';
import type { Readable } from 'node:stream';
import { parentFolders, type RawName } from '../../../../core/util/fileName';
import { hasCode, isCancellation, messageOf } from '../../../../core/errors';
import type { RestoreChoices } from '../../../../core/model/model';
import type { CachedReads } from '../../../../core/model/plan';
import type { RunContext } from '../../../../core/ports';
import { EntryStateReader, type EntryState } from '../../../../archives/tar/entryStates';
import type { TarEntry } from '../../../../archives/tar/tarHeaders';
import type { SourceContent, VolumeState } from '../../changes/model';
import { readSavedEntries, type WantedEntries } from '../../changes/savedEntries';
import { ALL_ENTRIES } from '../../data/entryListings';
import { differsFromListing } from '../../data/incremental/restore/compareListing';
import type { HelperUse, NodeRestic } from '../../data/incremental/restore/nodeRestic';
import type { SavedBackup } from '../../data/incremental/restore/walkBackup';
import type { RunHelpers } from '../../helperContainers/runHelpers';
import { compareTar, type Root } from './root';
import { isWithin } from '../../../../core/util/posixPaths';
import { mapConcurrently } from '../../../../core/util/concurrent';

/** The default limit on the bytes that are read for comparisons. */
const DEFAULT_COMPARE_BYTES = 2 ** 30;
/** A larger content is not read to see whether it is empty too. */
export const MAX_EMPTY_BYTES = 1 << 20;
export const PARALLEL_COMPARISONS = 3;

export interface Comparing {
  backup: SavedBackup;
  choices: RestoreChoices;
  helpers: RunHelpers;
  restic: NodeRestic;
  /** The comparisons of an earlier plan, which are not repeated. */
  cachedReads: CachedReads;
}

/** An existing root, and the content that it is compared with. */
export interface Candidate {
  /** The content's. */
  id: string;
  content: SourceContent;
  root: Root;
  /** In `CachedReads`. */
  key: string;
  /** What is known, which the comparison refines. The caller has looked whether a folder is empty. */
  facts: { state: VolumeState | 'missing' };
  /** The volume's name, if its node's helper may keep it mounted. */
  sharedVolume?: string | undefined;
}

/**
 * Compares roots with the backup, up to a size limit that the answer `compareVolumes` overrides.
 *
 * @returns the comparisons that the next plan can reuse
 * @throws if the backup's data can't be read, because no plan may promise to restore it
 */
export async function compareRoots(
  candidates: readonly Candidate[],
  from: Comparing,
  context: RunContext,
): Promise<CachedReads> {
  const { backup, choices } = from;
  const answer = choices.answers?.['compareVolumes'];
  let budget = answer === 'all' ? Infinity : answer === 'none' ? 0 : DEFAULT_COMPARE_BYTES;
  const comparisons: Comparison[] = [];
  for (const candidate of candidates) {
    const { bytes = Infinity, folder } = candidate.content;
    const fits = bytes <= budget;
    const comparison = new Comparison(candidate, fits, from, context);
    // Incremental backups are large as a rule, and an empty volume is recognized at once.
    const looksForEmpty =
      budget > 0 && candidate.root.type === 'volume' && backup.inRepositories.has(folder);
    if (comparison.reuse() || fits || looksForEmpty) comparisons.push(comparison);
    // Cached reads count too, so that each plan compares the same roots.
    if (fits) budget -= bytes;
  }
  // A node's restic helper serves one step at a time.
  const limit = backup.inRepositories.size > 0 ? 1 : PARALLEL_COMPARISONS;
  const undecided = () => comparisons.filter(({ result }) => result === undefined);
  const runStep = (step: (comparison: Comparison) => Promise<void>) =>
    mapConcurrently(undecided(), limit, (comparison) =>
      step(comparison).catch((error: unknown) => comparison.giveUp(error)),
    );
  await runStep((comparison) =>
    comparison.tryShortcuts(sharedVolumes(comparisons, comparison.candidate.root)),
  );
  await readSaved(undecided(), backup);
  await runStep((comparison) => comparison.compareEntries());
  return Object.fromEntries(
    comparisons.flatMap(({ candidate, result }) => (result ? [[candidate.key, result]] : [])),
  );
}

/** Lists the volumes for the helper of a root's node. It has one path, and so one volume, for each content. */
function sharedVolumes(comparisons: readonly Comparison[], { on }: Root): HelperUse['volumes'] {
  const volumes = new Map<string, string>();
  for (const { root, content, sharedVolume } of comparisons.map(({ candidate }) => candidate))
    if (root.on === on && sharedVolume !== undefined) volumes.set(content.folder, sharedVolume);
  return [...volumes].map(([folder, volume]) => ({ folder, volume }));
}

/** Reads the backup once for all comparisons. A content may be compared with several volumes. */
async function readSaved(comparisons: readonly Comparison[], backup: SavedBackup): Promise<void> {
  const wanted = new Map<string, WantedEntries>();
  for (const { candidate, saved } of comparisons) {
    const other = wanted.get(candidate.id);
    wanted.set(candidate.id, {
      selection: ALL_ENTRIES,
      onEntry(name, state) {
        other?.onEntry(name, state);
        if (saved.begin(name, state)) saved.add(name, state);
      },
    });
  }
  await readSavedEntries(backup, wanted);
}

class Comparison {
  result: CachedReads[string] | undefined;
  readonly saved: EntriesChecksum;

  /** @param fits whether the limit allows reading all files */
  constructor(
    readonly candidate: Candidate,
    private readonly fits: boolean,
    private readonly from: Comparing,
    private readonly context: RunContext,
  ) {
    this.saved = new EntriesChecksum(candidate.root);
  }

  /** Takes over a recent result with its time, so that repeated plans do not keep it fresh. */
  reuse(): boolean {
    const { key, root, facts } = this.candidate;
    const { found = 'unknown', at = 0 } = this.from.cachedReads[key] ?? {};
    if (found === 'unknown') return false;
    if (found === 'empty' && root.type === 'volume') facts.state = found;
    this.decide(found === 'same', at);
    return true;
  }

  /** Decides without the backup's data if it can: by the tar's checksum, restic on the node, or a listing. */
  async tryShortcuts(volumes: HelperUse['volumes']): Promise<void> {
    const { root, content, facts } = this.candidate;
    const { backup, restic } = this.from;
    const listed = backup.inRepositories.get(content.folder);
    const findRestic = () => restic.find(root.on, content.folder, { volumes });
    this.reportProgress(0);
    if (root.type === 'volume') {
      // An empty volume is also recognized without the repository.
      const onNode = content.loads ? undefined : await findRestic().catch(() => undefined);
      const tar = listed || content.loads ? undefined : content;
      const found =
        !root.keepsPaths && (await onNode?.look(root)) === 'hasData'
          ? 'differs'
          : await this.read((body) => compareTar(body, root, tar, this.reportProgress));
      if (found === 'empty') facts.state = found;
      // Equal files give another tar if the engine can't set their times or report their attributes, or if it was built from a repository.
      const isExact =
        !listed &&
        !root.keepsPaths &&
        !content.lostTimes &&
        content.acls === undefined &&
        backup.head.manifest.rebuilt !== true;
      if (found === 'same' || isExact || content.loads) {
        this.decide(found === 'same');
        return;
      }
      const hasFiles = listed ? listed.stored.files > 0 : (content.bytes ?? 0) > MAX_EMPTY_BYTES;
      if (found === 'empty' && hasFiles) {
        this.decide(false);
        return;
      }
    }
    if (listed === undefined) return;
    await listed.assertPresent();
    const isSame = (await (await findRestic())?.survey(root, this.fits))?.isSame;
    if (isSame !== undefined || !this.fits) {
      this.decide(isSame);
      return;
    }
    if (root.type === 'file') return;
    const differs = await this.read((body) =>
      differsFromListing(listed, body, this.reportProgress, entryTestOf(root, root.nested)),
    );
    if (differs) this.decide(false);
  }

  /** Call it when `saved` is complete. */
  async compareEntries(): Promise<void> {
    const { root } = this.candidate;
    const foreign = root.nested.filter((name) => !this.saved.nested.has(name));
    const live = new EntriesChecksum(root, foreign);
    const reader = new EntryStateReader((name, state) => live.add(name, state), {
      what: `The tar of ${root.name}`,
      isWanted: (name, entry) => live.begin(name, entry),
    });
    const isSame = await this.read(async (body) => {
      for await (const chunk of body as AsyncIterable<Buffer>) {
        reader.push(chunk);
        this.reportProgress(live.bytes);
        if (live.bytes > this.saved.bytes) return false;
      }
      reader.finish();
      return live.sumBeside(this.saved) === this.saved.sum;
    });
    this.decide(isSame);
  }

  /** @throws the error, if the plan was cancelled */
  giveUp(error: unknown): void {
    const { signal, log } = this.context;
    if (signal.aborted || isCancellation(error)) throw error;
    // A missing restic is no warning, because the plan ends with that error.
    const level = hasCode(error, 'restic.missing') ? 'debug' : 'warn';
    const { name } = this.candidate.root;
    log[level](`The content of ${name} could not be compared: ${messageOf(error)}`);
    this.decide(undefined);
  }

  /** `empty` and `restored` stay for a root that differs, because they say more. */
  private decide(isSame: boolean | undefined, at = this.context.clock.now().getTime()): void {
    const { facts } = this.candidate;
    const other = facts.state === 'empty' ? 'empty' : 'differs';
    const found = isSame === undefined ? 'unknown' : isSame ? 'same' : other;
    if (isSame || facts.state === 'unknown') facts.state = found;
    // A root that differs is kept, or saved and replaced, whatever it contains by then.
    this.result = { found, at, isLasting: found === 'differs' };
  }

  private async read<T>(work: (body: Readable) => Promise<T>): Promise<T> {
    const { on, mount } = this.candidate.root;
    const { signal } = this.context;
    const helpers = await this.from.helpers.on(on.engine);
    return helpers.use(mount, signal, async (id) => work(await helpers.read(id, signal)));
  }

  private readonly reportProgress = (bytes: number): void => {
    const { root, content } = this.candidate;
    const total = content.bytes ?? 0;
    const phase = `Comparing ${root.name} on ${root.on.node}`;
    this.context.progress({ phase, done: Math.min(bytes, total), total, unit: 'bytes' });
  };
}

type ComparedRoot = Pick<Root, 'type' | 'keepsPaths' | 'isKept' | 'nested'>;

/** Returns whether an entry is compared. @param ignored paths that are not, with everything below them */
function entryTestOf({ type, isKept }: ComparedRoot, ignored: readonly RawName[]): Root['isKept'] {
  if (type === 'file') return (_, entry) => entry.type === 'file';
  return (name, entry) => !isKept(name, entry) && !ignored.some((path) => isWithin(name, path));
}

/** A checksum of a root's entries as they are after a restore, in any order, and without what is kept. */
export class EntriesChecksum {
  sum = 0n;
  bytes = 0;
  readonly nested = new Set<RawName>();
  /** What each folder has added to `sum`, if the root keeps paths. */
  private readonly folders = new Map<RawName, bigint>();
  private readonly aboveKept = new Set<RawName>();
  private readonly isCompared: Root['isKept'];

  constructor(
    private readonly root: ComparedRoot,
    ignored: readonly RawName[] = [],
  ) {
    this.isCompared = entryTestOf(root, ignored);
  }

  /** Counts an entry's size before its bytes are read. @returns whether to `add` it */
  begin(name: RawName, entry: Pick<TarEntry, 'type' | 'device' | 'size'>): boolean {
    const isWanted = this.isCompared(name, entry);
    if (isWanted) this.bytes += entry.size;
    else for (const folder of parentFolders(name)) this.aboveKept.add(folder);
    return isWanted;
  }

  add(name: RawName, state: EntryState): void {
    const { type, keepsPaths, nested } = this.root;
    if (nested.includes(name)) this.nested.add(name);
    // Kept files change the times of their folders.
    const mayHaveKept = state.type === 'directory' && keepsPaths;
    const time = mayHaveKept ? 0 : state.time;
    const restored = { ...state, time, hasLostTime: undefined };
    const text = JSON.stringify([type === 'file' || name, restored]);
    const hash = BigInt(`0x${createHash('sha256').update(text).digest('hex')}`);
    if (mayHaveKept) this.folders.set(name, hash);
    this.sum ^= hash;
  }

  /** Returns `sum` without the folders that a content lacks, and that stay for the kept files in them. */
  sumBeside(saved: EntriesChecksum): bigint {
    return [...this.aboveKept]
      .filter((name) => !saved.folders.has(name))
      .reduce((sum, name) => sum ^ (this.folders.get(name) ?? 0n), this.sum);
  }
}
