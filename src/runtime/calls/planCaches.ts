// What an adapter has read for a plan stays on the machine that has read it. The plan only gets the keys to these files.
import { text } from 'node:stream/consumers';
import * as z from 'zod';
import type { RestorePlan } from '../../core/model/plan';
import { defined } from '../../core/util/defined';
import { parseJson } from '../../core/util/parseJson';
import { readSealed, SealedFolders, writeSealed } from '../../host/state/sealedFiles';

const listingsSchema = z.record(z.string(), z.array(z.string()));
const readsSchema = z.record(
  z.string(),
  z.object({ found: z.string(), at: z.number(), isLasting: z.boolean().exactOptional() }),
);

/** Returns the plan for a caller. If the state folder can't be written, later plans read again. */
export async function withCachesStored(
  { listings = {}, cachedReads = {}, ...plan }: RestorePlan,
  state: string,
): Promise<RestorePlan> {
  const hasListings = Object.values(listings).some(({ length }) => length > 0);
  const hasReads = Object.keys(cachedReads).length > 0;
  if (!hasListings && !hasReads) return plan;
  try {
    const folders = new SealedFolders(state);
    await folders.deleteExpired();
    const folder = await folders.create();
    const store = (file: string, value: object) =>
      writeSealed(folders.pathOf(folder, file), [Buffer.from(JSON.stringify(value))]);
    const caches = {
      folder,
      ...(hasListings && { listings: await store('listings', listings) }),
      ...(hasReads && { reads: await store('reads', cachedReads) }),
    };
    return { ...plan, caches };
  } catch {
    return plan;
  }
}

/** Reverses `withCachesStored`. What has expired is left out. */
export async function withCachesLoaded(
  { caches, ...plan }: RestorePlan,
  state: string,
): Promise<RestorePlan> {
  const folders = new SealedFolders(state);
  if (!isFolderName(caches) || !(await folders.markAsUsed(caches.folder))) return plan;
  const load = async <T>(file: 'listings' | 'reads', schema: z.ZodType<T>) => {
    const seal = caches[file];
    if (seal === undefined) return undefined;
    const stored = text(readSealed(folders.pathOf(caches.folder, file), seal));
    return parseJson(await stored.catch(() => ''), schema);
  };
  const listings = await load('listings', listingsSchema);
  return { ...plan, ...defined({ listings, cachedReads: await load('reads', readsSchema) }) };
}

export async function deleteCaches({ caches }: RestorePlan, state: string): Promise<void> {
  if (isFolderName(caches)) await new SealedFolders(state).delete(caches.folder);
}

function isFolderName(caches: RestorePlan['caches']): caches is NonNullable<RestorePlan['caches']> {
  return z.uuid().safeParse(caches?.folder).success;
}
