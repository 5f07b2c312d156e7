import { MissingPart } from '../programs/missingPart';

export const isWindows = process.platform === 'win32';
/** Whether file names are case-insensitive. */
export const isCaseInsensitive = ['win32', 'darwin'].includes(process.platform);

/**
 * The modes of files and folders that only their owner may read. Windows has no modes, and uses the folder's
 * permissions instead.
 */
export const PRIVATE_FILE = isWindows ? 0o666 : 0o600;
export const PRIVATE_FOLDER = isWindows ? 0o666 : 0o700;

/** Ends a test that needs something that Windows or Wine lacks. The run reports it as not tested. */
export function requireUnixFeature(part: string): void {
  if (isWindows) throw new MissingPart(part, 'What needs it is not tested on Windows.');
}
