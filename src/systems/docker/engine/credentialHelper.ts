/* Follows docker/docker-credential-helpers, client/client.go and credentials/error.go. */
import * as z from 'zod';
import { parseJson } from '../../../core/util/parseJson';
import type { Environment } from '../../../core/util/environment';
import { runProgram } from '../../../host/programs/runProgram';

/** A keychain may ask for its password. */
const HELPER_SECONDS = 60;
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
  const options = { env, signal, input: server, timeoutMs: HELPER_SECONDS * 1000, maxOutputMiB: 1 };
  const { stdout, failure } = await runProgram(program, ['get'], options);
  if (stdout.trim() === NOT_FOUND) return undefined;
  const output = failure === undefined ? parseJson(stdout, outputSchema) : undefined;
  if (output === undefined)
    throw new Error(`The credential helper ${program} ${failure ?? 'has failed'}.`);
  const { Username: username, Secret: secret } = output;
  if (secret === '') return undefined;
  return username === TOKEN_USER ? { identitytoken: secret } : { username, password: secret };
}
