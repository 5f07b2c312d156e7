import { isRemote } from '../../core/copies/copyAddress';
import type { Manifest } from '../../core/model/model';
import { readPassword, type PasswordKeys } from '../passwords';
import { findPlace } from '../places';
import { assertResticInstalled } from '../program';
import { Repository } from '../repository';
import { RemoteRepository } from './remote/remoteRepository';

export interface ReadingOptions extends PasswordKeys {
  /** The folder or remote address that contains the backup's file. */
  backups: string;
  /** The user's state folder. */
  state: string;
  /** The manifest of a copy that has `hasHiddenData`. */
  hiddenCopy?: Manifest | undefined;
}

/** @throws `restic.missing`, and as `readPassword` */
export async function openRepository(
  name: string,
  options: ReadingOptions,
  signal: AbortSignal,
): Promise<Repository> {
  const { backups, state, hiddenCopy: manifest } = options;
  const place = await findPlace(backups, name);
  await assertResticInstalled(signal);
  if (manifest !== undefined) {
    const { openHiddenCopy } = await import('./remote/hiddenCopy');
    const { password, files } = await openHiddenCopy({ backups, manifest }, name, options, signal);
    return new RemoteRepository(place, password, state, files);
  }
  const password = await readPassword(place.folder, options, signal);
  return new (isRemote(place.address) ? RemoteRepository : Repository)(place, password, state);
}
