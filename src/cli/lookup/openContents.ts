import type { Operations } from '../../runtime/operations';
import type { ContentsQuery, DecryptionSecrets } from '../../core/ports';
import type { Cli } from '../cli';
import {
  type DecryptionOptions,
  type ResolvedSource,
  resolveSource,
  resolveSourceDecryption,
} from './source';

/** The number of entries that are requested at once. */
const PAGE_SIZE = 10_000;

export interface UnlockedSource {
  source: ResolvedSource;
  decryption: DecryptionSecrets;
}

/** Finds a backup, a file or standard input (`-`), and what decrypts it. */
export async function unlockSource(
  cli: Cli,
  text: string,
  options: DecryptionOptions,
): Promise<UnlockedSource> {
  const source = await resolveSource(cli, text);
  return { source, decryption: await resolveSourceDecryption(cli, source, options) };
}

/** Opens a source for browsing, until the process exits. @throws the errors of `contentsOpen` */
export async function openContents(
  cli: Cli,
  { source, decryption }: UnlockedSource,
): Promise<UnlockedSource & { operations: Operations; session: number }> {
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
