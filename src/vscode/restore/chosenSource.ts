import type { DecryptionSecrets } from '../../core/ports';
import type { SourceRef } from '../../runtime/storage/sourceRef';

/** What a restore reads from. */
export interface ChosenSource {
  ref: SourceRef;
  /** The file's path, or the backup's name on the platform. */
  name: string;
  /** The secrets that are tried first. The user is asked only if they do not open the backup. */
  configured: DecryptionSecrets;
}
