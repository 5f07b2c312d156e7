import { Readable } from 'node:stream';
import type { HelperShell } from '../../../core/ports';
import { shellScript, type ScriptVariables } from '../../../text/script';
import type { DatabaseType } from './databaseType';
import asUser from './scripts/asUser.sh';
import findWay from './scripts/findWay.sh';
import functions from './scripts/functions.sh';

/** Runs a command in one container. Its input may never end. */
export type Shell = HelperShell;

const MAX_OUTPUT_BYTES = 64 << 20;

const FUNCTIONS = shellScript([findWay, functions]);
const AS_USER = shellScript([findWay, asUser]);

/** Returns the command that runs some of a type's functions. @param calls a script's file, or one line */
export function scriptCommand(
  type: DatabaseType,
  variables: ScriptVariables,
  calls: string,
): string[] {
  return ['sh', '-c', [FUNCTIONS, type.script, shellScript([calls], variables)].join('\n')];
}

/** For a container in which every command starts as root. @param user `UID:GID` */
export function commandAs(user: string, command: readonly string[]): readonly string[] {
  return user === '0:0' ? command : ['sh', '-c', AS_USER, user, ...command];
}

/** Runs a command with little output to its end. */
export async function runCommand(
  shell: Shell,
  command: readonly string[],
  signal: AbortSignal,
  input: Readable = Readable.from([]),
): Promise<{ code: number; output: string; errors: string }> {
  const running = await shell({ command, input, signal });
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of running.output as AsyncIterable<Buffer>)
    if ((bytes += chunk.length) <= MAX_OUTPUT_BYTES) chunks.push(chunk);
  return { ...(await running.end()), output: Buffer.concat(chunks).toString() };
}

/** Splits lines at their tabs. */
export function rowsOf(output: string): string[][] {
  return output.split('\n').flatMap((line) => (line.includes('\t') ? [line.split('\t')] : []));
}
