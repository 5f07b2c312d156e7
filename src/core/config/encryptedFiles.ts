import type { Capabilities } from '../ports';

/** Whether a cluster type's backups can't leave its platform, so that our encryption covers only its exports. */
export function encryptsOnlyExports({ hosted }: Capabilities): boolean {
  return hosted !== undefined && hosted.download === undefined;
}

/** Names what a cluster's passphrase or public keys encrypt. */
export function encryptedNoun(capabilities: Capabilities): 'exports' | 'backups' {
  return encryptsOnlyExports(capabilities) ? 'exports' : 'backups';
}
