import type { Operations } from '../../runtime/operations';
import type { ContentsQuery, DecryptionSecrets } from '../../core/ports';
import type { Cli } from '../cli';
import { resolveSource, resolveSourceDecryption } from './source';
import type { ResolvedSource, DecryptionOptions } from './source';

/** The number of entries that are requested at once. */
const PAGE_SIZE = 10_000;

/** A backup that is open for browsing. */
export interface OpenedContents {
  source: ResolvedSource;
  decryption: DecryptionSecrets;
  operations: Operations;
  session: number;
}

/**
 * Opens a backup, a file or standard input (`-`). It stays open until the process exits.
 *
 * @throws the errors of `resolveSource`, `resolveSourceDecryption` and `contentsOpen`
 */
export async function openContents(
  cli: Cli,
  text: string,
  options: DecryptionOptions,
): Promise<OpenedContents> {
  const source = await resolveSource(cli, text);
  const decryption = await resolveSourceDecryption(cli, source, options);
  const operations = await cli.operations();
  const session = await operations.contentsOpen({ source: source.ref, decryption }, cli.context);
  return { source, decryption, operations, session };
}

export async function readAllPages<T>(
  readPage: (query: ContentsQuery) => Promise<{ next?: string; items: readonly T[] }>,
): Promise<T[]> {
  const all: T[] = [];
  let from: string | undefined;
  do {
    const { items, next } = await readPage({ from, limit: PAGE_SIZE });
    for (const item of items) all.push(item);
    from = next;
  } while (from !== undefined);
  return all;
}
