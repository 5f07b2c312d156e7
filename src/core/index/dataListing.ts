import { isInRepository } from '../contents/data/lookUp';
import { PathIndex } from '../contents/pathIndex';
import { throwIfCancelled, toErrorInfo } from '../errors';
import type { Contents, ContentsData, DataObject, RunContext } from '../ports';
import { type Listing, ListingBuilder, listingOf } from './listing';
import type { IndexTable } from './table';

/** The table that a listing is made for, and the time of its backup. */
export interface ListingTarget {
  table: IndexTable;
  created: string;
}

/**
 * Lists contents that are open, with their files in repositories. These have to be read for their fingerprints, except
 * those that are the same in a backup of the target.
 *
 * @param target the listing is then valid only in its table
 * @param builder may already have other objects of the backup
 */
export async function listingWithData(
  contents: Contents,
  target: ListingTarget | undefined,
  context: RunContext,
  builder = new ListingBuilder(),
): Promise<Listing> {
  const { data } = contents;
  if (data === undefined) return listingOf(contents, context.signal);
  await data.list('', context);
  const knownFingerprint = target && (await findUnchanged(data, target, context));
  async function* addKnownAndYieldOthers() {
    for await (const object of contents.walk()) {
      throwIfCancelled(context.signal);
      const { path, kind, size, secret, baseFingerprint } = object;
      const fingerprint = isInRepository(object) ? knownFingerprint?.(object) : object.fingerprint;
      if (fingerprint === undefined) yield path;
      else builder.add({ path, kind, size, secret, fingerprint, baseFingerprint });
    }
  }
  for await (const object of data.read(addKnownAndYieldOthers(), context)) {
    await object.loadFingerprint(context.signal);
    builder.add(object);
  }
  // A dump is new in each backup.
  const snapshots = data.contents
    .filter(({ form }) => form !== 'stream')
    .map(({ stored: { id, repository, snapshot, path } }) => ({ id, repository, snapshot, path }));
  return { ...builder.finish(contents.coverage), snapshots };
}

/**
 * Compares each content with the nearest backup of the table that has it in the same repository.
 *
 * @returns a function that gets files in path order, and returns the fingerprint of those that have not changed
 */
async function findUnchanged(
  data: ContentsData,
  { table, created }: ListingTarget,
  context: RunContext,
): Promise<(file: DataObject) => string | undefined> {
  const distance = (time: string) => Math.abs(Date.parse(time) - Date.parse(created));
  const indexed = [...table.backups.entries()]
    .sort(([, a], [, b]) => distance(a.created) - distance(b.created))
    .flatMap(([position, { snapshots = [] }]) => snapshots.map((one) => ({ ...one, position })));
  const compared = new Map<string, PathIndex | undefined>();
  const bases = new Map<string, { position: number; changed: PathIndex }>();
  for (const { stored } of data.contents) {
    const { id, repository, snapshot, path } = stored;
    const base = indexed.find(
      (one) => one.id === id && one.repository === repository && one.path === path,
    );
    if (base === undefined) continue;
    const pair = base.snapshot + snapshot;
    if (!compared.has(pair))
      compared.set(pair, await changedPaths(data, repository, [base.snapshot, snapshot], context));
    const changed = compared.get(pair);
    if (changed !== undefined) bases.set(id, { position: base.position, changed });
  }
  const fingerprintAt = table.fingerprintReader();
  return ({ path, source }) => {
    const base = bases.get(source.content);
    if (base === undefined || base.changed.find(source.path) !== undefined) return undefined;
    return fingerprintAt(path, base.position);
  };
}

/** Returns undefined if they are not known, for example because the other snapshot is damaged. */
async function changedPaths(
  data: ContentsData,
  repository: string,
  snapshots: readonly [string, string],
  { signal, log }: RunContext,
): Promise<PathIndex | undefined> {
  const changed = new PathIndex();
  const add = (path: string) => changed.add(Buffer.from(path), { offset: 0, size: 0 });
  try {
    await (await data.reader()).changedPaths(repository, snapshots, add, signal);
  } catch (error) {
    throwIfCancelled(signal);
    log.info(`Unchanged files are read again. ${toErrorInfo(error).message}`);
    return undefined;
  }
  changed.sort();
  return changed;
}
