import { coreErrors } from '../../../core/errors';
import type { AdapterFolders, EncryptedTempFile } from '../../../core/ports';

/** For work that needs a temporary file, which not every caller provides. */
export function tempFileOpener({
  openTempFile,
}: Pick<AdapterFolders, 'openTempFile'> = {}): () => EncryptedTempFile {
  return () => {
    if (openTempFile !== undefined) return openTempFile();
    throw coreErrors.unexpected({ message: 'No folder for temporary files was given.' });
  };
}
