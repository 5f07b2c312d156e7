import { textToRaw } from '../../../../core/util/fileName';
import { isAtOrBelow } from '../../../../core/util/posixPaths';
import type { Helper } from '../../data/helper/helperPool';
import { assertIsOwner } from '../../data/helper/owner';
import type { Owner } from '../../objects/pods';
import type { DataPlanning, Fill } from './fill';

type Reading = Pick<DataPlanning, 'data' | 'run'>;

interface SavedOwners {
  /** The user with the most files, apart from root. */
  main: Owner | undefined;
  /** Of the files that are restored. */
  uids: Set<number>;
}

export async function savedOwners(
  { content, paths }: Fill,
  { data, run }: Reading,
): Promise<SavedOwners> {
  const counts = new Map<number, number>();
  const owners: SavedOwners = { main: undefined, uids: new Set() };
  let most = 0;
  for await (const { path, uid, gid } of data.entries(content, run.context.signal)) {
    const name = textToRaw(path.slice(content.path.length + 1));
    if (name !== '' && paths?.some((one) => isAtOrBelow(name, one)) !== false) owners.uids.add(uid);
    const count = (counts.get(uid) ?? 0) + 1;
    counts.set(uid, count);
    if (uid !== 0 && count > most) [most, owners.main] = [count, { uid, gid }];
  }
  return owners;
}

/** @throws as `assertIsOwner` */
export function assertIsSavedOwner(fill: Fill, helper: Helper, reading: Reading): Promise<void> {
  const findOwner = async () => (await savedOwners(fill, reading)).main;
  return assertIsOwner(reading.run, fill, helper, findOwner);
}
