import { posix } from 'node:path';
import {
  EMPTY_NAME,
  type RawName,
  rawPosix,
  rawToText,
  textToRaw,
} from '../../../core/util/fileName';
import { hasCode, messageOf } from '../../../core/errors';
import type {
  ComparedPlace,
  HelperShell,
  RunContext,
  Survey,
  UnpackRequest,
} from '../../../core/ports';
import { succeeds } from '../../../core/util/catchErrors';
import { awaitAll } from '../../../core/util/concurrent';
import { shellScript } from '../../../text/script';
import { resticErrors } from '../../errors';
import { patternLine } from '../../patterns';
import { readSomeFiles } from '../readFiles';
import { assertReadable } from './assertReadable';
import { Clearing, type Step } from './clearing';
import { ComparedFiles, LARGE_BYTES } from './comparedFiles';
import { diskOf, flushExactTimes, HelperList, runScript, unknownBecause } from './helperFiles';
import { readInHelper, type Reading } from './helperRestore';
import { listLive } from './liveEntries';
import type { SavedEntry } from './packedEntries';
import { pairsOf, type Pair } from './pairs';
import { ReportedNames } from './reportedNames';
import { keyOf, noFolderError, type SavedEntries } from './savedEntries';
import { UntouchedFolders } from './untouchedFolders';
import compareLinks from './compareLinks.sh';
import flushFolder from './flushFolder.sh';

/** restic tests each path against each pattern. */
const MAX_PATTERNS = 200;
/** A helper may not set the others, and labels of SELinux belong to the machine. */
const attributesOf = ({ keepsNfsAcls }: UnpackRequest) =>
  ['user.*', keepsNfsAcls ? 'system.posix_*' : 'system.*', 'security.capability'].map(
    (name) => `--include-xattr=${name}`,
  );
const DRY_RUN = ['--dry-run', '--verbose=2'];

/** A folder in a helper, and the same folder in a snapshot. */
export class Unpacking {
  /** restic sets no owner or mode on its target, so that is usually the parent. */
  private readonly target: string;

  constructor(
    private readonly saved: SavedEntries,
    private readonly shell: HelperShell,
    private readonly request: UnpackRequest,
    private readonly context: RunContext,
  ) {
    const { path, include, keepsTop } = request;
    this.target = keepsTop === true || include !== undefined ? path : posix.dirname(path);
  }

  /** As `DataReader.survey`. */
  async survey(compares: boolean): Promise<Survey> {
    const { saved, shell, request } = this;
    const { signal } = this.context;
    const patterns = await this.selection();
    const links = this.list('links');
    const walking = this.walk(true, async (step) => {
      if (step.action === 'leaveOut') await patterns.add(`!${this.patternOf(step.name)}`);
      else if (step.action === 'compareLink' && compares)
        await links.add(`./${step.name}\0${await saved.exactLink(request, step.saved, signal)}\0`);
    });
    const [{ growth, inodeGrowth, obstacle, looksSame }, disk] = await awaitAll([
      walking,
      diskOf(shell, request.path, signal).catch(unknownBecause),
      // A large place nearly always has a large file that differs.
      (request.bytes ?? 0) >= LARGE_BYTES && succeeds(saved.holesOf(request, signal)),
    ]);
    return {
      space: 'free' in disk ? { ...disk, growth, inodeGrowth } : disk,
      obstacle: obstacle && obstacleText(obstacle),
      isSame: looksSame && (compares ? await this.hasSameBytes(patterns, links) : undefined),
    };
  }

  private async hasSameBytes(patterns: HelperList, links: HelperList): Promise<boolean> {
    const script = shellScript([compareLinks]);
    const comparing = { purpose: 'read the links', script, args: [this.request.path, links.file] };
    if (!links.isEmpty && (await links.sendAndRun(comparing)) !== '') return false;
    let isSame = true;
    await this.restore(patterns, DRY_RUN, { onChanged: () => (isSame = false) });
    return isSame;
  }

  /** As `DataReader.compareAhead`. */
  async compareAhead(): Promise<ComparedPlace | undefined> {
    const { saved, request, context } = this;
    if (request.include !== undefined) return undefined;
    const files = await this.compareAll().catch((error: unknown) => {
      if (!hasCode(error, 'restic.failed')) throw error;
      context.log.info(`${request.phase} has to wait for the stop. ${messageOf(error)}`);
    });
    if (!files?.isUsable) return undefined;
    const replaced: SavedEntry[] = [];
    for await (const entry of saved.list(request, context.signal))
      if (files.noteSaved(entry)) replaced.push(entry);
    await this.verifyData(files, replaced);
    saved.compared.set(keyOf(request), files);
    return {
      stays: (file) => files.stays(file),
      exactAt: files.hidesNoWrite ? request : undefined,
    };
  }

  private async compareAll(): Promise<ComparedFiles | undefined> {
    const { shell, request, target } = this;
    const flushedAt = await flushExactTimes(shell, request.path, this.context.signal);
    if (flushedAt === undefined) return undefined;
    const files = new ComparedFiles(flushedAt, request.path);
    // Files that `isLeftAlone` are compared too, because the restore decides about them again.
    for await (const pair of this.pairs(true)) files.add(pair);
    if (!files.isUsable) return undefined;
    await this.restore(await this.selection(), DRY_RUN, {
      onChanged: (item) => files.addDifferent(posix.join(target, item)),
    });
    return files;
  }

  /** Reads the data of these files, unless all data of the folder was read. */
  private async verifyData(files: ComparedFiles, entries: readonly SavedEntry[]): Promise<void> {
    const { saved, shell, request, context } = this;
    if (saved.verified.has(keyOf(request))) return;
    const { snapshot, path, bytes = 0 } = request;
    const folder = { snapshot, path, bytes, phase: 'Verifying the data that replaces files' };
    if (await readSomeFiles({ repository: saved.repository, shell }, folder, entries, context))
      for (const { name } of entries) files.verified.add(name);
    else await assertReadable(saved, (work) => work(shell), { ...request, ...folder }, context);
  }

  private async selection(): Promise<HelperList> {
    const { include = [EMPTY_NAME], exclude = [] } = this.request;
    const patterns = this.list('patterns');
    for (const name of include) await patterns.add(this.patternOf(name));
    for (const name of exclude) await patterns.add(`!${this.patternOf(name)}`);
    return patterns;
  }

  /** As `DataReader.unpack`. */
  async unpack(): Promise<void> {
    const { path, phase, isLeftAlone } = this.request;
    const { signal, progress } = this.context;
    progress({ phase });
    const patterns = await this.selection();
    // Looking for an empty folder only serves to save the listing.
    const needsClearing =
      isLeftAlone !== undefined || this.saved.isListed(this.request) || !(await this.isEmpty());
    const isCompared = needsClearing && (await this.clear(patterns)).isCompared;
    const overwrite = `--overwrite=${isCompared ? 'if-changed' : 'always'}`;
    const options = [overwrite, '--sparse', '--verify', ...attributesOf(this.request)];
    const script = { purpose: 'flush the files', script: shellScript([flushFolder]), args: [path] };
    let flushing: Promise<string> | undefined;
    const flush = () => (flushing ??= runScript(this.shell, script, signal));
    // The disk writes while restic verifies.
    const restoring = this.restore(patterns, options, { onWritten: () => void succeeds(flush()) });
    const count = await restoring.finally(() => flushing && succeeds(flushing));
    if (count === 0 && this.target !== path) throw noFolderError(this.request);
    await flush();
  }

  private async isEmpty(): Promise<boolean> {
    const { path, exclude = [] } = this.request;
    const script = 'find "$1" -mindepth 1 -maxdepth 1 2>&1 | head -c 1000 >&2; echo . >&2';
    const listing = { purpose: 'list the files', script, args: [path] };
    const said = await runScript(this.shell, listing, this.context.signal);
    return said === '.' || exclude.some((name) => said === `${path}/${rawToText(name)}\n.`);
  }

  private walk(
    isInUse: boolean,
    onStep: (step: Step) => Promise<void> | void,
    onPair?: (pair: Pair) => void,
  ): Promise<Clearing> {
    const { saved, request } = this;
    const holesIn = (file: SavedEntry) => saved.holesIn(request, file, this.context.signal);
    return new Clearing(request, holesIn, onStep).run(this.pairs(isInUse), onPair);
  }

  private pairs(isInUse: boolean): AsyncGenerator<Pair> {
    const { saved, shell, request } = this;
    const { signal } = this.context;
    return pairsOf(listLive(shell, request, isInUse, signal), saved.list(request, signal));
  }

  /**
   * Changes nothing until both listings are complete.
   *
   * @returns whether each file with the snapshot's size and time is known to have its bytes too
   */
  private async clear(patterns: HelperList): Promise<{ isCompared: boolean }> {
    const lists = {
      unlock: this.list('unlock'),
      delete: this.list('delete'),
      shorten: this.list('shorten'),
    };
    const doubtful = new ReportedNames(this.request.path);
    const onStep = async (step: Step) => {
      const { name } = step;
      if (step.action === 'compare') doubtful.add(step.saved);
      else if (step.action === 'shorten')
        await lists.shorten.add(`${step.saved.size}\0./${name}\0`);
      else if (step.action === 'leaveOut') await patterns.add(`!${this.patternOf(name)}`);
      else if (step.action !== 'compareLink') await lists[step.action].add(`./${name}\0`);
    };
    const compared = this.saved.compared.get(keyOf(this.request));
    const found = { isCompared: true };
    const changedSince: SavedEntry[] = [];
    const untouched = new UntouchedFolders(Date.parse(this.request.time ?? ''), MAX_PATTERNS);
    const { obstacle } = await this.walk(false, onStep, (pair) => {
      found.isCompared &&= compared?.canTrustTimes(pair) === true;
      if (found.isCompared) untouched.add(pair);
      if (pair.saved && compared?.needsUnverifiedData(pair)) changedSince.push(pair.saved);
    });
    if (obstacle !== undefined) throw resticErrors.failed({ message: obstacleText(obstacle) });
    if (compared !== undefined) {
      await this.verifyData(compared, changedSince).catch((error: unknown) => {
        this.request.onRefused?.();
        throw error;
      });
    }
    if (found.isCompared)
      for (const name of untouched.names()) await patterns.add(`!${this.patternOf(name)}`);
    await this.apply(patterns, [
      [lists.unlock, `sh -c '[ $(id -u) = 0 ] || chmod u+w "$@"' sh`],
      [lists.delete, 'rm -rf'],
      [lists.shorten, '-n 2 truncate -s'],
    ]);
    if (doubtful.size > 0 && !found.isCompared) await this.deleteChanged(doubtful, patterns);
    return found;
  }

  private async deleteChanged(files: ReportedNames, all: HelperList): Promise<void> {
    const few = this.list('compare');
    if (files.size <= MAX_PATTERNS)
      for (const name of files.all()) await few.add(this.patternOf(name));
    const names: RawName[] = [];
    await this.restore(few.isEmpty ? all : few, DRY_RUN, {
      onChanged: (item) => names.push(...files.at(posix.join(this.target, item))),
    });
    const changed = this.list('delete');
    for (const name of names) await changed.add(`./${name}\0`);
    await this.apply(all, [[changed, 'rm -f']]);
  }

  /** Runs each command for the names in its list. The patterns are only sent along. */
  private async apply(patterns: HelperList, steps: [HelperList, string][]): Promise<void> {
    const needed = steps.filter(([list]) => !list.isEmpty);
    if (needed.length === 0) return;
    const commands = needed.map(([list, command]) => `xargs -0 ${command} < ${list.file}`);
    const script = `cd "$1" && ${commands.join(' && ')}`;
    await patterns.sendAndRun(
      { purpose: 'delete the newer files', script, args: [this.request.path] },
      needed.map(([list]) => list),
    );
  }

  private async restore(
    patterns: HelperList,
    options: string[],
    listeners: Pick<Reading, 'onChanged' | 'onWritten'>,
  ) {
    const { saved, shell, target } = this;
    const { snapshot, phase } = this.request;
    await patterns.send();
    const selection = [
      `--include-file=${patterns.file}`,
      `--target=${target}`,
      `${snapshot}:${target}`,
    ];
    return readInHelper(
      { repository: saved.repository, shell },
      {
        purpose: 'write all files',
        args: ['restore', ...options, ...selection],
        phase,
        ...listeners,
      },
      this.context,
    );
  }

  private patternOf(name: RawName): string {
    const top = textToRaw(posix.relative(this.target, this.request.path));
    return patternLine(rawPosix.join('/', top, name));
  }

  private list(name: string): HelperList {
    return new HelperList(this.shell, `/tmp/${name}`, this.context.signal);
  }
}

function obstacleText(name: RawName): string {
  const path = JSON.stringify(rawToText(name));
  return `${path} has another type in the backup, but contains excluded or mounted files. Move it away, and restore again.`;
}
