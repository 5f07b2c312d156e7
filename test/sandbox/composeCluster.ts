import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Log } from '../programs/log';
import { DAILY_POLICY, daysAgo, inThePast } from '../support/history/pastCluster';
import { queryShop, startComposeShop } from '../support/machines/composeShop';
import type { SampleCluster } from './sampleCluster';

/** @throws MissingPart if Docker or PostgreSQL can't run here */
export async function startComposeCluster(log: Log): Promise<SampleCluster> {
  const stops: (() => Promise<void>)[] = [];
  const stop = async () => {
    for (const step of stops.splice(0)) await step();
  };
  const { engine, folder } = await startComposeShop(log, (one) => stops.unshift(one)).catch(
    async (error: unknown) => {
      await stop();
      throw error;
    },
  );
  const entry = {
    system: 'docker',
    host: engine.host,
    encryption: { passphrase: { env: 'COMPOSE_PASSPHRASE' } },
    policy: DAILY_POLICY,
  };
  const addOrders = (count: number) =>
    queryShop(
      engine,
      `INSERT INTO orders SELECT (SELECT max(id) FROM orders) + n, 1 FROM generate_series(1, ${count}) n`,
    );
  return {
    name: 'compose',
    entry,
    address: engine.host,
    env: { COMPOSE_PASSPHRASE: randomBytes(16).toString('hex') },
    hints: [
      {
        text: 'Get a dropped table back: someone dropped "customers". Below "compose", open "Find missing objects", and click "Restore…" in the table’s row. Then click "Restore…" in the plan, and confirm. The newer orders stay.',
      },
    ],
    addHistory: (target) =>
      inThePast(target, entry, async (past) => {
        await past.backUp(daysAgo(1));
        await addOrders(240);
        await past.backUp(daysAgo(0));
        await queryShop(engine, 'DROP TABLE customers');
        await addOrders(7);
        await writeFile(join(folder, 'public', 'index.html'), '<h1>Winter sale</h1>\n');
      }),
    stop,
  };
}
