import assert from 'node:assert/strict';
import { join } from 'node:path';
import findMappings from '../../../src/databases/scripts/findMappings.sh';
import { startRequestRelay, type RequestRelay } from '../incremental/support/requestRelay';
import { leftoverIds } from '../swarm/support/adapterFixture';
import { countRequests } from './support/countRequests';
import { DatabaseMachine } from './support/databaseMachine';
import { SHOP_DB, startSmallShop } from './support/smallShop';
import { waitFor } from '../../programs/wait';

const PSQL = 'psql -U postgres -At';
const LOCK = `PGAPPNAME=migration ${PSQL} -c 'LOCK orders; SELECT pg_sleep(999)'`;
const UNLOCK = `${PSQL} -c "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'migration'"`;
const sessionWaitingFor = (event: string) =>
  `${PSQL} -c 'SELECT wait_event FROM pg_stat_activity' | grep -x ${event}`;

describe('The backup of a small project with PostgreSQL', () => {
  let at: DatabaseMachine;
  let relay: RequestRelay;
  const dateUploads = (seconds: number) =>
    at.exec('shop-web-1', `touch -d @$(($(date +%s) + ${seconds})) /files/*`);

  before(async () => {
    at = await DatabaseMachine.make('postgres:17');
    await startSmallShop(at);
    const path = join(at.machine.site.folder, 'relay.sock');
    relay = await startRequestRelay({ path }, { path: at.machine.engine.socket });
    await at.configure({ host: `unix://${path}` });
    at.cli.usesProcesses = false;
  });
  after(async () => {
    relay.stop();
    await at.remove();
  });

  it('asks each container once, and looks at all new uploads with one request', async () => {
    await dateUploads(-10);
    const counts = await countRequests(() => at.backUp());
    // The processes of both containers, and the server's description, session, dump and log.
    assert.equal(counts.commands, 6);
    // Each volume, and one look at the uploads. Their times show that they are at rest.
    assert.equal(counts.volumeReads, 3);
    const { containers, requests, inARow } = counts;
    // One container only shows that the helper of a restore runs, and one lists ACLs.
    assert.ok(containers <= 7 && requests <= 82 && inARow <= 64, JSON.stringify(counts));
    assert.equal(await leftoverIds(at.machine.engine), '');
  });

  it('tries the helper of a restore while it reads', async () => {
    const requests: string[] = [];
    relay.onRequest = (request) => Promise.resolve(void requests.push(request));
    await at.backUp();
    const lastOf = (pattern: RegExp) => requests.findLastIndex((request) => pattern.test(request));
    const lastStart = lastOf(/\/containers\/\w+\/start/);
    assert.ok(lastStart >= 0 && lastStart < lastOf(/\/volumes\/shop_files/), requests.join('\n'));
  });

  it('looks again at uploads that a program may be writing', async () => {
    await dateUploads(3600);
    assert.equal((await countRequests(() => at.backUp())).volumeReads, 4);
  });

  it('does not trust the times of files in a container with a mapped file', async () => {
    const findIn = (maps: string) => {
      const script = findMappings.replace('/proc/[0-9]*/maps', `/proc/1/maps ${maps}`);
      return at.exec('shop-web-1', `${script}\ntrue`);
    };
    await at.exec(
      'shop-web-1',
      `echo '7f00-7f10 rw-s 00000000 08:01 12 /files/dev/f1' >/mock-maps`,
    );
    assert.match(await findIn(''), /^unmapped\t\d+/);
    assert.deepEqual([await findIn('/mock-maps'), await findIn('/unreadable')], ['', '']);
  });

  it('takes over the helpers and the sizes of its plan', async () => {
    const { images, measurements } = await countRequests(() => at.backUp('--mode', 'consistent'));
    assert.deepEqual({ images, measurements }, { images: 1, measurements: 1 });
    assert.equal(await leftoverIds(at.machine.engine), '');
  });

  it("dumps while the server's files are read, and reads the uploads only after the dump", async () => {
    await at.machine.engine.docker('exec', '-d', SHOP_DB, 'sh', '-c', LOCK);
    await at.until(SHOP_DB, sessionWaitingFor('PgSleep'));
    let hasReachedFiles = false;
    relay.onRequest = async (request) => {
      if (hasReachedFiles || !request.endsWith('/volumes/shop_db')) return;
      await at.until(SHOP_DB, sessionWaitingFor('relation'));
      hasReachedFiles = true;
    };
    const backingUp = at.backUp();
    await waitFor("the server's files", () => Promise.resolve(hasReachedFiles || undefined), {
      timeoutMs: 180_000,
    });
    await at.until(
      SHOP_DB,
      `${PSQL} -c 'SELECT query FROM pg_stat_activity' | grep '^SELECT .end'`,
    );
    await at.exec('shop-web-1', 'echo late >/files/late');
    await at.exec(SHOP_DB, UNLOCK);
    const { out } = await at.cli.run(['cat', await backingUp, 'volume/node1/shop_files/late']);
    assert.equal(out, 'late\n');
  });
});
