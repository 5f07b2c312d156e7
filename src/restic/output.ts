import { StringDecoder } from 'node:string_decoder';
import * as z from 'zod';
import { parseJson } from '../core/util/parseJson';
import { isAtLeast } from '../core/util/versions';

/** Longer lines are cut. The longest have a few paths of 4,096 escaped bytes. */
const MAX_LINE_LENGTH = 1 << 18;
const MAX_REASON_LENGTH = 600;

const exitErrorSchema = z.object({ message_type: z.literal('exit_error'), message: z.string() });

/** Returns a function that takes a program's output, and passes on each complete line. */
export function lineSplitter(onLine: (line: string) => void): (chunk: Buffer) => void {
  const decoder = new StringDecoder();
  let rest = '';
  return (chunk) => {
    const lines = (rest + decoder.write(chunk)).split('\n');
    rest = lines.pop()?.slice(0, MAX_LINE_LENGTH) ?? '';
    for (const line of lines) if (line.trim() !== '') onLine(line);
  };
}

/** Returns what a line of restic's error output says, without a final full stop. */
export function reasonOf(line: string): string {
  const data = parseJson(line, exitErrorSchema);
  const text = (data?.message ?? line)
    .replace(/\nstorage ID \w+\nthe `unlock` command.*/, '')
    .replace(/\s+/g, ' ')
    .trim()
    .replace(/^Fatal: |\.$/g, '');
  if (text.length <= MAX_REASON_LENGTH) return text;
  // The cause follows a path, which can be long.
  return `${text.slice(0, MAX_REASON_LENGTH / 2)}…${text.slice(-MAX_REASON_LENGTH / 2)}`;
}

/** Returns what is wrong with the program that printed this for `restic version`. */
export function versionProblem(output: string): string | undefined {
  const version = /^restic (\d+\.\d+)/m.exec(output)?.[1];
  if (version === undefined) return 'has no restic';
  return isAtLeast(version, '0.18') ? undefined : `has restic ${version}`;
}
