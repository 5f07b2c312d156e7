import { join } from 'node:path';
import { ContentsReader } from '../../core/contents/contentsReader';
import type { RecordOptions } from '../../core/contents/objectRecords';
import { fromErrorInfo } from '../../core/errors';
import type { Contents, DecryptionSecrets, EncryptedTempFile, RunContext } from '../../core/ports';
import type { SourceRef } from '../storage/sourceRef';
import { formatOfSource } from '../cluster/sourceFormat';
import { createPlainBytesReader } from '../reading/decryptedBytes';
import { openDataOrCopy } from '../indexing/openDataOf';
import type { OperationsOptions } from '../messages/workerMessages';
import { readSource } from '../reading/readSource';
import { readToEnd } from '../reading/readToEnd';
import { createTempFileSet } from '../../host/state/encryptedTempFile';

export interface OpenContents {
  contents: Contents;
  close: () => void;
}

type Folders = Pick<OperationsOptions, 'state'>;

interface ReadOptions extends RecordOptions {
  /** Also opens a damaged backup. */
  damaged?: boolean | undefined;
}

/** Reads with temporary files, which last until the caller closes the result. */
export async function withTempFiles<T>(
  { state }: Folders,
  read: (openTempFile: () => EncryptedTempFile) => Promise<T>,
): Promise<T & Pick<OpenContents, 'close'>> {
  const { openTempFile, close } = createTempFileSet(join(state, 'scratch'));
  try {
    return { ...(await read(openTempFile)), close };
  } catch (error) {
    close();
    throw error;
  }
}

/** Reads a backup to its end. The caller closes the result. */
export function openBackupContents(
  source: SourceRef,
  decryption: DecryptionSecrets,
  folders: Folders,
  context: RunContext,
  { damaged = false, ...options }: ReadOptions = {},
) {
  return withTempFiles(folders, (openTempFile) =>
    readSource(source, context, async (stored) => {
      options.files?.restart?.();
      const plain = createPlainBytesReader(stored, source, decryption, openTempFile, context);
      const format = await formatOfSource(stored);
      const reader = new ContentsReader(format, openTempFile(), plain, options);
      const { error } = await readToEnd(stored, decryption, reader, context);
      if (error !== undefined && !damaged) throw fromErrorInfo(error);
      const contents = await reader.contents(openDataOrCopy(stored, source, decryption, context));
      return { stored, reader, contents };
    }),
  );
}
