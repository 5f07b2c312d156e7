import { shellScript } from '../../../../text/script';
import { volumeId } from '../../archive/storedData';
import type { Owner } from '../../objects/pods';
import type { DataRun } from '../dataRun';
import { runScript } from './exec';
import { type HelperRequest, MOUNT, NOBODY } from './helperPod';
import type { Helper } from './helperPool';
import countOwners from './countOwners.sh';

/** The helper's user was a guess. `withHelper` then repeats the work as this one. */
export class OtherOwner extends Error {
  constructor(readonly owner: Owner) {
    super(`The files belong to the user ${owner.uid}.`);
  }
}

/** If the pod does not tell its user, the owner of its files does. @throws OtherOwner */
export async function assertIsOwner(
  { helpers }: DataRun,
  request: Pick<HelperRequest, 'namespace' | 'claim' | 'user'>,
  { uid }: Helper,
  findOwner: () => Promise<Owner | undefined>,
): Promise<void> {
  const { runAsUser, imageUser } = request.user ?? {};
  const guess = helpers.owners.get(volumeId(request))?.uid ?? NOBODY;
  if (runAsUser || uid !== guess) return;
  const owner = imageUser?.uid ? imageUser : await findOwner();
  if (owner !== undefined && owner.uid !== uid) throw new OtherOwner(owner);
}

/** Returns the most frequent one near the top of the volume, apart from root. */
export async function liveOwner(
  { shell }: Helper,
  signal: AbortSignal,
): Promise<Owner | undefined> {
  const script = shellScript([countOwners]);
  const { errors } = await runScript(shell, [script, MOUNT], signal);
  const [, uid, gid] = /(\d+):(\d+)/.exec(errors) ?? [];
  return uid === undefined ? undefined : { uid: Number(uid), gid: Number(gid) };
}
