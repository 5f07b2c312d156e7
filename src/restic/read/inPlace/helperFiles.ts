/** Looks at files with BusyBox in a helper. */
import { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { parentFolders, type RawName } from '../../../core/util/fileName';
import { messageOf, throwIfCancelled } from '../../../core/errors';
import type { DataContent } from '../../../core/model/incrementalData';
import type { HelperShell, Space, Unknown, UnpackRequest } from '../../../core/ports';
import { shellScript } from '../../../text/script';
import { resticErrors } from '../../errors';
import { reasonOf } from '../../output';
import { literalPattern } from '../../patterns';
import findFirstFile from './findFirstFile.sh';

export type Selection = Pick<UnpackRequest, 'path' | 'include' | 'exclude'>;

export const BLOCK_BYTES = 4096;
const BATCH_BYTES = 1 << 20;

export const inBlocks = (bytes: number): number => Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES;

interface Script {
  /** Completes "The helper could not". */
  purpose: string;
  script: string;
  args?: readonly string[];
  input?: Buffer;
}

/** Returns the script's error output, which is the only output that every shell delivers completely. */
export async function runScript(
  shell: HelperShell,
  { purpose, script, args = [], input }: Script,
  signal: AbortSignal,
): Promise<string> {
  const command = ['sh', '-c', script, 'sh', ...args];
  const running = await shell({ command, input: Readable.from(input ? [input] : []), signal });
  await finished(running.output.resume());
  const { code, errors } = await running.end();
  if (code === 0) return errors;
  throw helperError(purpose, errors || `it exited with ${code}`);
}

export function helperError(purpose: string, reason: string): Error {
  return resticErrors.failed({ message: `The helper could not ${purpose}: ${reasonOf(reason)}.` });
}

/** A list of any length in a temporary file of the helper. */
export class HelperList {
  isEmpty = true;
  private unsent = '';
  private redirection = '>';

  constructor(
    private readonly shell: HelperShell,
    readonly file: string,
    private readonly signal: AbortSignal,
  ) {}

  /** @param text ASCII and raw names */
  async add(text: string): Promise<void> {
    this.isEmpty = false;
    this.unsent += text;
    if (this.unsent.length > BATCH_BYTES) await this.send();
  }

  /** Completes the file. */
  async send(): Promise<void> {
    if (this.unsent !== '' || this.redirection === '>')
      await this.sendAndRun({ purpose: 'store a list of files', script: ':' });
  }

  /** Completes this file and the others, and runs a script. That is one command, because each takes long to start. */
  sendAndRun(next: Script, others: readonly HelperList[] = []): Promise<string> {
    let text = '';
    const splitting: string[] = [];
    for (const list of [this, ...others]) {
      const { unsent, redirection, file } = list;
      text += unsent;
      const own =
        unsent === '' ? ':' : `head -c ${text.length} /tmp/part | tail -c ${unsent.length}`;
      splitting.push(`${own} ${redirection} ${file}`);
      list.unsent = '';
      list.redirection = '>>';
    }
    // Not every shell can signal the end of the input. A name that was cut off would be another file's.
    const script = `set -o pipefail
head -c ${text.length} > /tmp/part && [ $(wc -c < /tmp/part) = ${text.length} ] &&
${splitting.join(' && ')} || exit
${next.script}`;
    return runScript(
      this.shell,
      { ...next, script, input: Buffer.from(text, 'latin1') },
      this.signal,
    );
  }
}

/** Returns a shell's word for any bytes. A command line itself must be UTF-8. */
function wordOf(bytes: string): string {
  const octal = (one: string) => `\\${one.charCodeAt(0).toString(8).padStart(3, '0')}`;
  return `$'${bytes.replace(/[^\w./+-]/g, octal)}'`;
}

/** Returns the test of `find .` for these paths. @param suffix a pattern */
export function pathTest(names: readonly RawName[], suffix = ''): string {
  const tests = names.map((name) => `-path ${wordOf(`./${literalPattern(name)}${suffix}`)}`);
  return `\\( ${tests.join(' -o ') || "-path ''"} \\)`;
}

/** Returns the start of an expression of `find .` that visits only the included paths and what is on the way to them. */
export function findIncluded(include: readonly RawName[] | undefined): string {
  if (include === undefined) return '';
  const exact = pathTest([
    ...new Set([...include, ...include.flatMap((name) => parentFolders(name).reverse())]),
  ]);
  return `! -path . ! ${exact} ! ${pathTest(include, '/*')} -prune -o`;
}

/** Returns a script that gets the words of an expression of `find` after its other arguments. They can be any bytes. */
export function scriptWithExpression(file: string, expression: string): string {
  return `set -- "$@" ${expression}\n${shellScript([file])}`;
}

/** As `PlaceAccess.look`. Folders alone are no data. */
export async function lookAt(
  shell: HelperShell,
  { path, include, exclude = [] }: Selection,
  signal: AbortSignal,
): Promise<'empty' | 'hasData' | Unknown> {
  const expression = `${findIncluded(include)} ${pathTest(exclude)} -prune -o`;
  const script = scriptWithExpression(findFirstFile, expression);
  try {
    const said = await runScript(
      shell,
      { purpose: 'list the files', script, args: [path] },
      signal,
    );
    return said.endsWith('found[]') ? 'empty' : 'hasData';
  } catch (error) {
    throwIfCancelled(signal);
    return unknownBecause(error);
  }
}

export function unknownBecause(error: unknown): Unknown {
  return { because: messageOf(error).replace(/^The /, 'the ').replace(/\.$/, '') };
}

/** The blocks that are reserved for root do not count, because programs could not write afterwards. */
export async function diskOf(
  shell: HelperShell,
  path: string,
  signal: AbortSignal,
): Promise<Omit<Space, 'growth'>> {
  const purpose = 'read the free space';
  const script = `echo "$(cat /proc/sys/kernel/random/boot_id)/$(stat -c %d "$1") $(stat -f -c '%a %S %b %d %c' "$1")" >&2`;
  const said = await runScript(shell, { purpose, script, args: [path] }, signal);
  const [, disk, blocks, size, total, inodes, allInodes] =
    /^(\S+) (\d+) (\d+) (\d+) (\S+) (\S+)$/m.exec(said) ?? [];
  if (disk === undefined) throw helperError(purpose, said);
  if (total === '0') throw helperError(purpose, 'the file system reports no size');
  return {
    disk,
    free: Number(blocks) * Number(size),
    freeInodes: freeInodesOf(Number(inodes), Number(allInodes)),
  };
}

/**
 * Flushes a folder, and returns when that began, as for `isSettled`. Undefined unless it is on ext4, XFS or Btrfs (the
 * numbers of statfs(2)): a share or a file system in memory can keep a file's times after a write.
 */
export async function flushExactTimes(
  shell: HelperShell,
  path: string,
  signal: AbortSignal,
): Promise<number | undefined> {
  const script = 'echo "$(date +%s) $(stat -f -c %t "$1")" >&2; sync -f "$1"';
  const said = await runScript(shell, { purpose: 'flush the files', script, args: [path] }, signal);
  const [, seconds] = /^(\d+) (ef53|58465342|9123683e)$/.exec(said) ?? [];
  return seconds === undefined ? undefined : Number(seconds) * 1000;
}

/** A file system without a limit reports a total of 0, as Btrfs does, or -1 free inodes. */
export function freeInodesOf(free: number, total: number): number | undefined {
  return total > 0 && free >= 0 ? free : undefined;
}

/** An upper bound for `Space.growth` that needs no listing. */
export function mostGrowth(content: Pick<DataContent, 'bytes' | 'files' | 'directories'>): number {
  return content.bytes + (content.files + content.directories) * BLOCK_BYTES;
}

/** The same for `Space.inodeGrowth`. */
export function mostInodes(
  content: Pick<DataContent, 'files' | 'directories' | 'links' | 'special'>,
): number {
  return content.files + content.directories + content.links + content.special;
}
