import { Readable } from 'node:stream';
import type { HelperShell } from '../core/ports';
import { shellScript, type ScriptVariables } from '../text/script';
import type { DatabaseType } from './databaseType';
import asUser from './scripts/asUser.sh';
import findWay from './scripts/findWay.sh';
import functions from './scripts/functions.sh';

/** Runs a command in one container. The command never sees the end of its input. */
export type Shell = HelperShell;

const MAX_OUTPUT_BYTES = 64 << 20;

export const FUNCTIONS = shellScript([findWay, functions]);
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
  input = Readable.from([]),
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

/** What a script has printed with `say`: the fields of each line, by its key. */
export class ScriptOutput {
  readonly #rows = new Map<string, string[][]>();

  constructor(output = '') {
    for (const row of rowsOf(output)) this.add(row);
  }

  add([key = '', ...fields]: readonly string[]): void {
    const rows = this.#rows.get(key) ?? [];
    this.#rows.set(key, rows);
    rows.push(fields);
  }

  keys(): string[] {
    return [...this.#rows.keys()];
  }

  rows(key: string): string[][] {
    return this.#rows.get(key) ?? [];
  }

  all(key: string): string[] {
    return this.rows(key).map((fields) => fields.join('\t'));
  }

  first(key: string): string | undefined {
    return this.all(key)[0];
  }
}
