/* Follows docker/docker-credential-helpers, client/client.go and credentials/error.go. */
import { once } from 'node:events';
import { spawn } from 'cross-spawn';
import * as z from 'zod';
import { parseJson } from '../../../core/util/parseJson';
import type { Environment } from '../../../core/util/environment';
import { readResponseText } from '../../shared/http/readResponseText';

/** A keychain may ask for its password. */
const HELPER_SECONDS = 60;
const MAX_OUTPUT_BYTES = 1 << 20;
const NOT_FOUND = 'credentials not found in native keychain';
/** The user name that marks a secret as an identity token. */
const TOKEN_USER = '<token>';

const outputSchema = z.object({ Username: z.string(), Secret: z.string() });

/** With the field names of the Engine API. */
export type Credentials = Partial<
  Record<'username' | 'password' | 'identitytoken' | 'registrytoken', string>
>;

/**
 * Asks `docker-credential-<helper>` for the login at a server. Its output is never part of an error.
 *
 * @returns undefined if it has none
 */
export async function askCredentialHelper(
  helper: string,
  server: string,
  env: Environment,
  signal: AbortSignal,
): Promise<Credentials | undefined> {
  const program = `docker-credential-${helper}`;
  const failure = (reason: string) => new Error(`The credential helper ${program} ${reason}.`);
  const child = spawn(program, ['get'], {
    env,
    signal,
    stdio: ['pipe', 'pipe', 'ignore'],
    windowsHide: true,
  });
  child.stdin.on('error', () => undefined).end(server);
  const tooSlow = () => failure(`did not finish within ${HELPER_SECONDS} seconds`);
  const tooLarge = () => failure('printed more than 1 MiB');
  const timer = setTimeout(() => child.emit('error', tooSlow()), HELPER_SECONDS * 1000);
  try {
    const limits = { size: MAX_OUTPUT_BYTES, time: Infinity, tooLarge, tooSlow };
    const [text] = await Promise.all([
      readResponseText(child.stdout, limits),
      once(child, 'close'),
    ]);
    if (text.trim() === NOT_FOUND) return undefined;
    const output = child.exitCode === 0 ? parseJson(text, outputSchema) : undefined;
    if (output === undefined) throw failure('has failed');
    const { Username: username, Secret: secret } = output;
    if (secret === '') return undefined;
    return username === TOKEN_USER ? { identitytoken: secret } : { username, password: secret };
  } catch (error) {
    const { code = 'unknown', syscall } = error as NodeJS.ErrnoException;
    throw syscall?.startsWith('spawn') ? failure(`could not be started (${code})`) : error;
  } finally {
    clearTimeout(timer);
    child.on('error', () => undefined).kill('SIGKILL');
    child.stdout.destroy();
  }
}
