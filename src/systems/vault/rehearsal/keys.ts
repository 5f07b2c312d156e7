import type { RunContext } from '../../../core/ports';
import { counted } from '../../../text/figures';
import { vaultErrors } from '../errors';
import type { VaultFacts } from '../snapshot/facts';

/** 32 bytes, or 33 for a share, in hex or base64. */
const UNSEAL_KEY = /^(?:(?:[0-9a-f]{2}){32,33}|[a-z0-9+/]{43}[a-z0-9+/=])$/i;

/**
 * Asks for as many keys as the snapshot needs, and returns them in hex. Returns undefined if none is given.
 *
 * @throws `hashicorpVault.keysNeeded`, so that a slip is not held against the backup
 */
export async function askSnapshotKeys(
  { threshold = 1 }: VaultFacts,
  { askKey }: Pick<RunContext, 'askKey'>,
): Promise<string[] | undefined> {
  const keys: string[] = [];
  for (let index = 0; index < threshold; index++) {
    const name = `Unseal key ${index + 1} of ${threshold}`;
    const key = await askKey?.({ title: `${name}, from the time of the backup`, index });
    if (key === undefined && index === 0) return undefined;
    if (key === undefined)
      throw vaultErrors.keysNeeded({
        message: `The snapshot needs ${counted(threshold, 'different unseal key')}, but got only ${index}.`,
      });
    if (!UNSEAL_KEY.test(key))
      throw vaultErrors.keysNeeded({
        message: `${name} is not a key: a key has 44 characters in base64, or 64 or 66 in hex.`,
      });
    const hex = Buffer.from(key, key.length === 44 ? 'base64' : 'hex').toString('hex');
    if (keys.includes(hex)) throw vaultErrors.keysNeeded({ message: `${name} was given before.` });
    keys.push(hex);
  }
  return keys;
}
