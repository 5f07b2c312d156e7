/*
 * A load that replaces data holds its writers, says "held", and waits in `waitForSave.sh`. We send an empty line each
 * second, and then "saved" or "stop". Without those lines it gives up, so no hold outlasts this process for long.
 */
import { setTimeout } from 'node:timers/promises';
import { asError } from '../core/util/catchErrors';

const HEARTBEAT_MS = 1000;
const HELD = 'held\tyes';
export const NOT_HELD = 'held\tno';

/** Lines with a character for each byte. */
export type Lines = AsyncGenerator<string, undefined>;

export async function* linesIn(output: AsyncIterable<Buffer>): Lines {
  let rest = '';
  for await (const chunk of output) {
    const [first = '', ...others] = chunk.toString('latin1').split('\n');
    const lines = [rest + first, ...others];
    rest = lines.pop() ?? '';
    yield* lines;
  }
}

/**
 * Runs such a script, and returns its output.
 *
 * @param save may read what the script prints after "held". Its error is thrown after the script has released the writers
 * @param isGivingUp whether a line shows that "held" will not come, although the script waits
 */
export async function* runHolding(
  run: (words: AsyncIterable<Buffer>) => AsyncIterable<Buffer>,
  save: (lines: Lines) => Promise<unknown>,
  isGivingUp = (line: string): boolean => line === NOT_HELD,
): AsyncGenerator<Buffer> {
  const decided = new AbortController();
  async function* words() {
    const { signal } = decided;
    while (await setTimeout(HEARTBEAT_MS, true, { signal }).catch(() => false))
      yield Buffer.from('\n');
    yield Buffer.from(signal.reason === 'saved' ? 'saved\n' : 'stop\n');
  }
  const lines = linesIn(run(words()));
  let failure: Error | undefined;
  try {
    for await (const line of lines) {
      if (line === HELD && !decided.signal.aborted) {
        failure = await save(lines).then(() => undefined, asError);
        decided.abort(failure ?? 'saved');
      } else if (isGivingUp(line)) decided.abort();
      // After a failure, rows that were not read may follow.
      if (!failure) yield Buffer.from(`${line}\n`, 'latin1');
    }
  } catch (error) {
    throw failure ?? error;
  } finally {
    decided.abort();
  }
  if (failure) throw failure;
}
