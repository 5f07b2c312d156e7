import assert from 'node:assert/strict';
import { redisServer } from './support/redis';
import {
  ask,
  DB,
  dumpTrials,
  problemOfBackup,
  sheetTrial,
  startServer,
  useBusyServer,
} from './support/serverTrials';

describe('Dumps and restores of Valkey', () => {
  const server = redisServer('valkey');
  const busy = useBusyServer(server);
  sheetTrial(busy);
  dumpTrials(server, busy);
});

describe('Redis', () => {
  const server = redisServer('redis');
  const busy = useBusyServer(server);
  const machine = () => busy().at;
  const start = (service: string) => startServer(machine(), { ...server, service });
  const withScript = (script: string, more = '') =>
    start(`entrypoint: [sh, -c], command: [${JSON.stringify(script)}], ${more}`);
  const assertDumped = async () => {
    const { out } = await machine().cli.run([
      'show',
      await machine().backUp(),
      '--contents',
      '--json',
    ]);
    assert.match(out, /dump\/shop-db-1\/redis/);
  };

  dumpTrials(server, busy);

  it('finds its password in a variable, a configuration and an ACL file', async () => {
    await withScript('exec redis-server --requirepass "$$OWN"', 'environment: { OWN: a s3cret }');
    await assertDumped();
    await withScript(`echo 'requirepass "a s3cret"' > /own.conf; exec redis-server /own.conf`);
    await assertDumped();
    const users = `user default on >other -@all\nuser boss on >s3cret ~* &* +@all`;
    const script = `echo '${users}' > /users.acl; exec redis-server --aclfile /users.acl --port 7000`;
    const service = `entrypoint: [sh, -c], command: [${JSON.stringify(script)}]`;
    await startServer(machine(), { ...server, service, ready: 'redis-cli -p 7000 ping' });
    await assertDumped();
  });

  it('loads a dump into a server whose log was turned on later', async () => {
    await start('command: [--requirepass, a s3cret]');
    await ask(machine(), server, 'mset a 1 b 2 c 3');
    const backup = await machine().backUp();
    await startServer(machine(), server);
    await machine().restore(backup, '--only', `dump/${DB}/redis`);
    await machine().until(DB, server.ready);
    assert.equal(await ask(machine(), server, 'exists a b c'), '3');
  });

  it('refuses to stop a cache, and gets its keys back after the advised SAVE', async () => {
    await start(`command: [--save, '', --requirepass, a s3cret]`);
    const backup = await machine().backUp();
    const replace = ['--only', 'volume/node1/shop_db', '--conflict', 'replace'];
    await ask(machine(), server, 'set job waiting\nsave');
    const refused = await machine().tryRestore(backup, ...replace);
    assert.equal(refused.code, 3);
    assert.match(refused.out + refused.err, /\bSAVE\b/);
    const printed = await machine().restore(backup, ...replace, '--accept', 'database.lostKeys');
    const [, safetyBackup = ''] = /restore (\S+) --go-back/.exec(printed) ?? assert.fail(printed);
    const back = await machine().cli.run(['restore', safetyBackup, '--go-back', '--yes']);
    assert.equal(back.code, 0, back.out + back.err);
    await machine().until(DB, server.ready);
    assert.equal(await ask(machine(), server, 'get job'), 'waiting');
  });

  it('is not dumped as a cache, a detached replica or a member of a cluster, or without a login', async () => {
    await start(`command: [--save, '', --requirepass, a s3cret]`);
    assert.doesNotMatch(await problemOfBackup(machine()), /Redis/);
    await ask(machine(), server, 'config set save "60 1"\nreplicaof 127.0.0.1 6379');
    assert.match(await problemOfBackup(machine()), /It is a replica/);
    await start(`command: [--cluster-enabled, 'yes', --requirepass, a s3cret]`);
    assert.match(await problemOfBackup(machine()), /It is a member of a cluster/);
    await ask(machine(), server, 'config set requirepass unknown');
    assert.match(await problemOfBackup(machine()), /Redis accepts no login.*passwordVariable/);
  });
});
