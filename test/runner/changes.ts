/** Asks git what has changed, and the sources what a test uses. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, posix } from 'node:path';
import { repositoryRoot } from '../programs/folders';

const DAY_SECONDS = 24 * 60 * 60;

/** A checkout, as it is when this is constructed. Without git, nothing counts as changed. */
export class Checkout {
  /** Git's ID for all files, including those that are not committed. Empty if git can't tell. */
  readonly tree: string;
  private readonly changesByBase = new Map<string, string[] | undefined>();
  private lastDay: string[] | undefined;

  constructor(private readonly folder = repositoryRoot) {
    const scratch = mkdtempSync(join(tmpdir(), 'cluster-backup-index-'));
    const env = { GIT_INDEX_FILE: join(scratch, 'index') };
    this.git(['read-tree', 'HEAD'], env);
    const isAdded = this.git(['add', '--all'], env) !== undefined;
    this.tree = (isAdded ? this.git(['write-tree'], env) : undefined) ?? '';
    rmSync(scratch, { recursive: true });
  }

  countCommits(): number {
    return Number(this.git(['rev-list', '--count', 'HEAD']) ?? 0);
  }

  /** Returns the paths that differ from `tree`. If that is unknown here, those of the day before the last commit. */
  changedSince(tree: string | undefined): string[] {
    return (tree === undefined ? undefined : this.diff(tree)) ?? this.changesOfLastDay();
  }

  private changesOfLastDay(): string[] {
    if (this.lastDay !== undefined) return this.lastDay;
    const before = Number(this.git(['log', '-1', '--format=%ct'])) - DAY_SECONDS;
    const base = this.git(['rev-list', '-1', `--before=@${before}`, 'HEAD']);
    return (this.lastDay = this.diff(base === undefined || base === '' ? 'HEAD' : base) ?? []);
  }

  private diff(base: string): string[] | undefined {
    if (!this.changesByBase.has(base)) {
      const names = this.git(['diff-tree', '-r', '-z', '--name-only', base, this.tree]);
      this.changesByBase.set(base, names?.split('\0').filter(Boolean));
    }
    return this.changesByBase.get(base);
  }

  private git(args: string[], env: NodeJS.ProcessEnv = {}): string | undefined {
    const options = { cwd: this.folder, env: { ...process.env, ...env } };
    const { status, stdout } = spawnSync('git', args, { ...options, encoding: 'utf8' });
    return status === 0 ? stdout.trim() : undefined;
  }
}

const importsByFile = new Map<string, string[]>();

function readImports(file: string): string[] {
  const known = importsByFile.get(file);
  if (known !== undefined) return known;
  const text = readFileSync(join(repositoryRoot, file), 'utf8');
  const imports = [...text.matchAll(/(?:from |import\()'(\.[^']+)'/g)]
    .map(([, path = '']) => posix.join(posix.dirname(file), path))
    .map((path) => (/\.(sh|sql|js|lua|py)$/.test(path) ? path : `${path}.ts`))
    .filter((path) => existsSync(join(repositoryRoot, path)));
  importsByFile.set(file, imports);
  return imports;
}

/**
 * Returns the test files, their helpers, and the sources that these import. What the sources import is left out,
 * because nearly every test would reach every source that way.
 */
export function filesUsedBy(testFiles: readonly string[]): Set<string> {
  const used = new Set(testFiles);
  for (const file of used) {
    if (file.startsWith('test/')) for (const path of readImports(file)) used.add(path);
  }
  return used;
}
