import { bucketIdOf, enteredKeys } from '../core/copies/bucketKeys';
import { locationText } from '../core/copies/copyAddress';
import { hasCode, messageOf } from '../core/errors';
import type { Cli } from './cli';
import { promptHidden } from './secrets';

/** In a terminal, asks for the keys of each bucket that has none. They stay in memory. */
export async function askMissingBucketKeys(cli: Cli, addresses: readonly string[]): Promise<void> {
  for (const at of addresses) if (await lacksKeys(cli, at)) await askKeys(cli, at);
}

/** Runs the first request to a location. In a terminal, asks for a bucket's keys until it accepts them or the user gives up. */
export async function withBucketKeys<T>(cli: Cli, at: string, work: () => Promise<T>): Promise<T> {
  const mayAsk = (await lacksKeys(cli, at)) ? await askKeys(cli, at) : canAsk(cli, at);
  for (;;) {
    try {
      return await work();
    } catch (error) {
      if (!mayAsk || !hasCode(error, 'copies.denied')) throw error;
      cli.out.alert(messageOf(error));
      if (!(await askKeys(cli, at))) throw error;
    }
  }
}

const canAsk = (cli: Cli, at: string) => cli.interactive && bucketIdOf(at) !== undefined;

async function lacksKeys(cli: Cli, at: string): Promise<boolean> {
  return canAsk(cli, at) && (await cli.services.lacksBucketKeys(at));
}

/** @returns whether keys were entered. Those that were entered before are dropped. */
async function askKeys(cli: Cli, at: string): Promise<boolean> {
  const id = bucketIdOf(at) ?? '';
  const { [id]: _, ...others } = enteredKeys.current;
  enteredKeys.current = others;
  const ask = async (question: string) => (await promptHidden(cli, question))?.trim();
  const accessKeyId = await ask(`Access key ID for ${locationText(at)}: `);
  const secretAccessKey = accessKeyId && (await ask('Secret access key: '));
  if (!accessKeyId || !secretAccessKey) return false;
  cli.out.maskSecret(secretAccessKey);
  enteredKeys.current = { ...others, [id]: { accessKeyId, secretAccessKey } };
  return true;
}
