/* A browser or a web server may remove the gzip compression of a snapshot. What remains is a tar that begins with meta.json. */
import { snapshotErrors } from '../../../archives/snapshotErrors';
import { isTar } from '../../../archives/tar/tarHeaders';

const FIRST_NAME = 'meta.json\0';

export function isUnpackedSnapshot(head: Buffer): boolean {
  return isTar(head) && head.toString('latin1', 0, FIRST_NAME.length) === FIRST_NAME;
}

export function unpackedSnapshotError() {
  return snapshotErrors.unexpectedMember({
    message:
      'This is a snapshot of Consul, Nomad or Vault without its gzip compression, which a browser or server has removed.',
    next: 'Compress it again with "gzip FILE".',
  });
}
