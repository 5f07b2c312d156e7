import { mkdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { writeFileAtomic } from '../../host/fs/retryingFs';
import { configErrors } from '../../core/config/configErrors';
import { MAX_CONFIG_BYTES } from '../../core/config/textFile';
import { type DecodedText, decodeText, encodeText } from '../../core/util/textEncoding';
import type { ParsedConfig } from '../../core/config/parse';
import { FileLimitError, readSmallFile, unreadableReasonText } from '../../host/fs/smallFile';
import { parseWithTypes } from './parseWithTypes';

/**
 * Reads one configuration file. Returns undefined if it does not exist.
 *
 * @throws `config.unreadable`, `config.tooLarge`
 */
export async function readConfigFile(
  file: string,
  defaultBackupFolder: string,
): Promise<ParsedConfig | undefined> {
  const decoded = await readConfigText(file);
  return decoded && parseWithTypes(decoded.text, file, defaultBackupFolder);
}

/**
 * Changes the text of a configuration file and keeps its encoding. A missing file is created.
 *
 * @param change returns the new text; if it throws, nothing is written
 * @throws `config.unreadable`, `config.notWritten`
 */
export async function changeConfigFile(
  file: string,
  change: (text: string) => string | Promise<string>,
): Promise<void> {
  const { text = '', mark = null } = (await readConfigText(file)) ?? {};
  const after = encodeText({ text: await change(text), mark });
  try {
    await mkdir(dirname(file), { recursive: true });
    await writeFileAtomic(file, after);
  } catch (cause) {
    throw configErrors.notWritten({ message: `${file} could not be written.`, cause });
  }
}

/**
 * Reads the text and the encoding of a configuration file. Returns undefined if it does not exist.
 *
 * @throws `config.unreadable`, `config.tooLarge`
 */
export async function readConfigText(file: string): Promise<DecodedText | undefined> {
  let bytes: Buffer;
  try {
    bytes = await readSmallFile(file, MAX_CONFIG_BYTES);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    if (cause instanceof FileLimitError && cause.limit === 'size') {
      throw configErrors.tooLarge({
        message: `${file} has more than ${MAX_CONFIG_BYTES / 1024 / 1024} MB, so it is not a configuration.`,
      });
    }
    throw configErrors.unreadable({ message: `${file} ${unreadableReasonText(cause)}.`, cause });
  }
  return decodeText(bytes, file, configErrors.unreadable);
}
