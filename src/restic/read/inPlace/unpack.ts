import { devNull } from 'node:os';
import { posix } from 'node:path';
import type {
  HelperShell,
  RunContext,
  Survey,
  UnpackRequest,
  WithShell,
} from '../../../core/ports';
import { shellScript } from '../../../text/script';
import { resticErrors } from '../../errors';
import { literalPattern } from '../../patterns';
import { Clearing, type Step } from './clearing';
import { diskOf, HelperList, runScript, unknownBecause } from './helperFiles';
import { isHelpersBucket, readInHelper } from './helperRestore';
import { listLive } from './liveEntries';
import { pairsOf } from './pairs';
import { noFolderError, type SavedEntries } from './savedEntries';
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
const ONLY_LINE_FEED = Buffer.from('[^\x01-\t\v-\u{10FFFF}]').toString('latin1');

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
    const { growth, inodeGrowth, obstacle, looksSame } = await this.walk(true, async (step) => {
      if (step.action === 'leaveOut') await patterns.add(`!${this.patternOf(step.name)}`);
      else if (step.action === 'compareLink' && compares)
        await links.add(`./${step.name}\0${await saved.exactLink(request, step.saved, signal)}\0`);
    });
    return {
      space: await diskOf(shell, request.path, signal).then(
        (disk) => ({ ...disk, growth, inodeGrowth }),
        unknownBecause,
      ),
      obstacle: obstacle && obstacleText(obstacle),
      isSame: looksSame && (compares ? await this.hasSameBytes(patterns, links) : undefined),
    };
  }

  private async hasSameBytes(patterns: HelperList, links: HelperList): Promise<boolean> {
    const script = shellScript([compareLinks]);
    const comparing = { purpose: 'read the links', script, args: [this.request.path, links.file] };
    if (!links.isEmpty && (await links.sendAndRun(comparing)) !== '') return false;
    let isSame = true;
    await this.restore(patterns, DRY_RUN, () => (isSame = false));
    return isSame;
  }

  private async selection(): Promise<HelperList> {
    const { include = [''], exclude = [] } = this.request;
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
    if (isLeftAlone !== undefined || this.saved.isListed(this.request) || !(await this.isEmpty()))
      await this.clear(patterns);
    const count = await this.restore(patterns, [
      '--sparse',
      '--verify',
      ...attributesOf(this.request),
    ]);
    if (count === 0 && this.target !== path) throw noFolderError(this.request);
    await runScript(
      this.shell,
      { purpose: 'flush the files', script: shellScript([flushFolder]), args: [path] },
      signal,
    );
  }

  private async isEmpty(): Promise<boolean> {
    const { path, exclude = [] } = this.request;
    const script = 'find "$1" -mindepth 1 -maxdepth 1 2>&1 | head -c 1000 >&2; echo . >&2';
    const listing = { purpose: 'list the files', script, args: [path] };
    const said = await runScript(this.shell, listing, this.context.signal);
    return said === '.' || exclude.some((name) => said === `${path}/${name}\n.`);
  }

  private walk(isInUse: boolean, onStep: (step: Step) => Promise<void> | void): Promise<Clearing> {
    const { saved, shell, request } = this;
    const { signal } = this.context;
    return new Clearing(request, (file) => saved.holesIn(request, file, signal), onStep).run(
      pairsOf(listLive(shell, request, isInUse, signal), saved.list(request, signal)),
    );
  }

  /** Changes nothing until both listings are complete. */
  private async clear(patterns: HelperList): Promise<void> {
    const lists = {
      unlock: this.list('unlock'),
      delete: this.list('delete'),
      shorten: this.list('shorten'),
    };
    const doubtful = new Map<string, string[]>();
    const { obstacle } = await this.walk(false, async (step) => {
      const { name } = step;
      if (step.action === 'compare')
        doubtful.set(step.saved.path, [...(doubtful.get(step.saved.path) ?? []), name]);
      else if (step.action === 'shorten')
        await lists.shorten.add(`${step.saved.size}\0./${name}\0`);
      else if (step.action === 'leaveOut') await patterns.add(`!${this.patternOf(name)}`);
      else if (step.action !== 'compareLink') await lists[step.action].add(`./${name}\0`);
    });
    if (obstacle !== undefined) throw resticErrors.failed({ message: obstacleText(obstacle) });
    await this.apply(patterns, [
      [lists.unlock, `sh -c '[ $(id -u) = 0 ] || chmod u+w "$@"' sh`],
      [lists.delete, 'rm -rf'],
      [lists.shorten, '-n 2 truncate -s'],
    ]);
    if (doubtful.size > 0) await this.deleteChanged(doubtful, patterns);
  }

  /** @param files their names, by the paths that restic reports */
  private async deleteChanged(
    files: ReadonlyMap<string, string[]>,
    all: HelperList,
  ): Promise<void> {
    const few = this.list('compare');
    if (files.size <= MAX_PATTERNS)
      for (const name of [...files.values()].flat()) await few.add(this.patternOf(name));
    const names: string[] = [];
    await this.restore(few.isEmpty ? all : few, DRY_RUN, (item) =>
      names.push(...(files.get(posix.join(this.target, item)) ?? [])),
    );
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
    onChanged?: (item: string) => void,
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
      { purpose: 'write all files', args: ['restore', ...options, ...selection], phase, onChanged },
      this.context,
    );
  }

  /** In a file of patterns, restic expands variables and trims lines. A final slash means nothing. */
  private patternOf(name: string): string {
    const top = Buffer.from(posix.relative(this.target, this.request.path)).toString('latin1');
    const pattern = literalPattern(posix.join('/', top, name)).replace(/^\/$/, '/*');
    return `${pattern.replace(/\$/g, '$$$$').replaceAll('\n', ONLY_LINE_FEED)}/\n`;
  }

  private list(name: string): HelperList {
    return new HelperList(this.shell, `/tmp/${name}`, this.context.signal);
  }
}

function obstacleText(name: string): string {
  const path = JSON.stringify(Buffer.from(name, 'latin1').toString());
  return `${path} has another type in the backup, but contains excluded or mounted files. Move it away, and restore again.`;
}

/** As `DataReader.assertReadable`. Until the programs stop they can change any file, so all files may be needed. */
export async function assertReadable(
  saved: SavedEntries,
  withShell: WithShell,
  request: UnpackRequest,
  context: RunContext,
): Promise<void> {
  const { repository } = saved;
  const { snapshot, phase } = request;
  const { signal, progress } = context;
  progress({ phase });
  const paths = await pathsToRead(saved, request, signal);
  if (isHelpersBucket(repository)) {
    return withShell(async (shell) => {
      for (const path of paths) {
        const args = ['dump', '--target=/dev/null', snapshot, path];
        await readInHelper({ repository, shell }, { purpose: 'read all files', args }, context);
      }
    });
  }
  // A pipe would allow for progress, but takes three times as long.
  for (const path of paths) {
    const args = ['dump', '--no-lock', `--target=${devNull}`, snapshot, path];
    await repository.run(args, { purpose: 'read data from', signal });
  }
}

async function pathsToRead(saved: SavedEntries, request: UnpackRequest, signal: AbortSignal) {
  if (request.include === undefined) return [request.path];
  const paths = new Set<string>();
  for await (const { name, path, type } of saved.list(request, signal)) {
    // An argument must be UTF-8, so any other name is read with its folder.
    if (request.include.includes(name) && (type === 'file' || type === 'directory'))
      paths.add(path.replace(/\/[^/]*\uFFFD.*/s, ''));
  }
  return [...paths];
}
