import type { Operations } from '../app/operations';
import type { ContentsQuery } from '../core/ports';
import type { Cli } from './cli';
import { chooseSource, decryptionOf } from './source';
import type { ChosenSource, DecryptionOptions } from './source';

/** The number of entries that are requested at once. */
const PAGE = 10_000;

/** A backup that is open for browsing. */
export interface OpenedContents {
  source: ChosenSource;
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
  const source = await chooseSource(cli, text);
  const decryption = await decryptionOf(cli, source, options);
  const operations = await cli.operations();
  const session = await operations.contentsOpen({ source: source.ref, decryption }, cli.context);
  return { source, operations, session };
}

export async function allPages<T>(
  ask: (query: ContentsQuery) => Promise<{ next?: string; items: readonly T[] }>,
): Promise<T[]> {
  const all: T[] = [];
  let from: string | undefined;
  do {
    const { items, next } = await ask({ from, limit: PAGE });
    for (const item of items) all.push(item);
    from = next;
  } while (from !== undefined);
  return all;
}
