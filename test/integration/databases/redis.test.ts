import assert from 'node:assert/strict';
import { recordEngine } from '../../support/bystanders/docker';
import { type PrintedPlan, shownBy } from '../../support/bystanders/plans';
import { changesOnly, type Recording } from '../../support/bystanders/watch';
import { DatabaseMachine } from './support/databaseMachine';
import { redisServer } from './support/redis';
import { onlyDatabase, SearchRedis } from './support/searchRedis';
import { DB, lossTrial, sheetTrial, useBusyServer } from './support/serverTrials';

describe('A busy Redis with the append-only log and a password in its command', () => {
  const server = redisServer('redis');
  const busy = useBusyServer(server);
  lossTrial(server, busy);
  sheetTrial(busy);
});

describe('A busy Redis without CONFIG, whose file has another name @variant', () => {
  const service = `command: [--rename-command, CONFIG, '', --dbfilename, own.rdb, --requirepass, a s3cret]`;
  const server = { ...redisServer('redis'), service };
  lossTrial(server, useBusyServer(server));
});

describe('One database of a Redis with a mock of the search module', () => {
  const FUNCTION = `function load "#!lua name=own\\nredis.register_function('seven', function() return 7 end)"`;
  let redis: SearchRedis;
  before(async () => (redis = await SearchRedis.start('no')));
  after(() => redis.at.remove());

  it('is restored and goes back with its last write, and all else stays', async () => {
    const { at } = redis;
    await redis.ask(0, 'ft.create products', 'set lamp saved');
    await redis.ask(1, 'set session saved');
    const backup = await at.backUp();
    await redis.ask(0, 'ft.create orders', FUNCTION, 'set lamp newer');
    await redis.ask(1, 'set session newer');
    const others = () => redis.ask(0, 'ft._list', 'fcall seven 0', 'get lamp');
    const client = `REDISCLI_AUTH='a s3cret' redis-cli -n 1`;
    const writer = `while ${client} incr visits >>/acknowledged; do sleep 0.05; done`;
    await at.machine.engine.docker('exec', '-d', DB, 'sh', '-c', writer);
    await at.until(DB, 'grep . /acknowledged');

    const printed = await at.restore(backup, ...onlyDatabase(1));
    assert.deepEqual(await redis.ask(1, 'get session', 'dbsize'), ['saved', '1']);
    assert.deepEqual(await others(), ['products', 'orders', '7', 'newer']);
    assert.doesNotMatch(printed, /noSingleRevert/);

    await redis.ask(0, 'set lamp newest');
    await redis.goBack(printed);
    const acknowledged = await at.exec(DB, `grep '^[0-9]' /acknowledged | tail -n 1`);
    const [session, visits] = await redis.ask(1, 'get session', 'get visits');
    assert.equal(session, 'newer');
    assert.ok(Number(visits) >= Number(acknowledged), `${visits} of ${acknowledged}`);
    assert.deepEqual(await others(), ['products', 'orders', '7', 'newest']);
  });
});

describe('A Redis without a volume, before its first save', () => {
  let at: DatabaseMachine;
  before(async () => (at = await DatabaseMachine.make('redis:8')));
  after(() => at.remove());

  it('is reported, unless it is a cache or empty', async () => {
    await at.machine.up(
      'shop',
      `services:
  db: { image: 'redis:8', volumes: ['db:/data'] }
  queue: { image: 'redis:8' }
  cache: { image: 'redis:8', command: [--save, ''] }
  memory: { image: 'redis:8', tmpfs: [/data] }
  empty: { image: 'redis:8' }
volumes: { db: {} }
`,
    );
    for (const name of ['db', 'queue', 'cache', 'memory'])
      await at.until(`shop-${name}-1`, 'redis-cli set a 1 | grep OK');
    await at.cli.run(['backup', 'shop', '--no-part', 'images']);
    const { out } = await at.cli.run(['status', 'shop']);
    assert.deepEqual(new Set(out.match(/shop-\w+-1\/data/g)), new Set(['shop-queue-1/data']), out);
  });
});

describe('A Redis beside a cache, with a replica in another project', () => {
  let at: DatabaseMachine;
  let backup: string;
  const restore = async (...options: string[]) => {
    const { code, out, err } = await at.tryRestore(backup, ...options);
    assert.equal(code, 0, out + err);
    return (out + err).replaceAll(/\s+/g, ' ');
  };

  before(async () => {
    at = await DatabaseMachine.make('redis:8');
    await at.machine.up(
      'shop',
      `services:
  db: { image: 'redis:8', command: [--repl-diskless-sync-delay, '0'], volumes: ['db:/data'] }
  cache: { image: 'redis:8', command: [--save, ''] }
  app: { image: 'shell:1', command: [sleep, '9999'], stop_signal: KILL, depends_on: [db, cache] }
volumes: { db: {} }
`,
    );
    await at.machine.up(
      'blog',
      `services:
  db: { image: 'redis:8', command: [--replicaof, shop-db-1, '6379'], volumes: ['db:/data'] }
volumes: { db: {} }
networks: { default: { name: shop_default, external: true } }
`,
    );
    await at.until('shop-db-1', 'redis-cli mset a 1 b 2 | grep OK');
    await at.until('blog-db-1', 'redis-cli get b | grep 2');
    backup = await at.backUp();
  });
  after(() => at.remove());

  async function record(): Promise<Recording> {
    const recording = await recordEngine(at.machine.engine, ['shop_db', 'blog_db']);
    for (const server of [DB, 'shop-cache-1'])
      for (const database of [0, 1]) {
        const commands = 'dbsize\nmget a b\npexpiretime a';
        const script = `echo '${commands}' | redis-cli -n ${database}`;
        recording[`dump/${server}/redis/${database}`] = await at.exec(server, script);
      }
    return recording;
  }

  it('gets one database back, which the replica follows, and the cache keeps its keys', async () => {
    for (const server of [DB, 'shop-cache-1'])
      await at.exec(server, 'redis-cli set a newer && redis-cli -n 1 set a newer ex 9999');
    await at.until('blog-db-1', 'redis-cli get a | grep newer');
    const { out } = await at.tryRestore(backup, ...onlyDatabase(0), '--dry-run', '--json');
    const { plan } = JSON.parse(out) as { plan: PrintedPlan };
    assert.doesNotMatch(JSON.stringify(plan.items), /damaged|Passwords/);
    const changed = await changesOnly(shownBy(plan), record, () => restore(...onlyDatabase(0)));
    assert.deepEqual(changed, [`dump/${DB}/redis/0`, 'process/shop-app-1', `process/${DB}`]);
    await at.until('blog-db-1', 'redis-cli get a | grep -x 1');
    assert.equal(await at.exec('blog-db-1', 'redis-cli -n 1 get a'), 'newer\n');
  });

  it('is restored project by project', async () => {
    await at.machine.lose();
    assert.match(
      await restore('--only', 'stack/shop'),
      /has 0 now\. Restore or start each replica/,
    );
    assert.match(await restore('--only', 'stack/blog'), /answers as a replica.* has 2 keys/);
  });
});
