import assert from 'node:assert/strict';
import { dirname } from 'node:path/posix';
import { type Laptop, startLaptop } from '../../programs/server/laptop';
import { type RunningServer, startServer } from '../../programs/server/server';
import { storedSecretsFile } from '../../../src/host/environment/userFolders';

import { onLaptop, type Reaction } from './support/onLaptop';

const CONFIG = '.config/cluster-backup/cluster-backup.jsonc';
const SECRETS = storedSecretsFile(CONFIG);
const VARIABLE = 'CLUSTER_BACKUP_SECRET_PROD_PASSPHRASE';
const SETUP = 'cluster-backup agent start --server web1';
const [FIRST, SECOND] = ['seven green lamps', 'eight yellow doors'];

/** Each test continues where the previous one ended. */
describe('Secrets, times and downloads of commands on a server', () => {
  let laptop: Laptop;
  let server: RunningServer;

  async function run(line: string, expected = 0, reactions?: Reaction[]) {
    const { code, out, err } = await onLaptop(laptop, line, reactions);
    assert.equal(code, expected, `${line}\n${out}${err}`);
    return out + err;
  }
  async function stored() {
    const { variables } = JSON.parse(await server.run(`cat ${SECRETS}`)) as {
      variables: Record<string, string>;
    };
    return new Map(Object.entries(variables));
  }
  const store = (variables: object) =>
    server.run(`cat > ${SECRETS}`, JSON.stringify({ version: 1, variables }));

  before(async () => {
    laptop = await startLaptop();
    server = await startServer(laptop, { consul: true });
    await server.consul?.request('PUT', '/v1/kv/a', { body: 'a' });
    const policy = { schedules: [{ interval: '1d', count: 7 }] };
    const prod = { system: 'consul', address: 'http://127.0.0.1:8500', policy };
    await server.run(
      `mkdir -p .config/cluster-backup; cat > ${CONFIG}`,
      JSON.stringify({ clusters: { prod } }),
    );
    await run(`init --server ${server.address} --yes`);
    await run(SETUP);
  });
  after(() => laptop.stop());

  it('turns encryption on only together with a stored passphrase', async () => {
    const line = 'manage passphrase prod --turn-on';
    await run(line, 2);
    assert.doesNotMatch(await server.run(`cat ${CONFIG}`), /encryption/);
    assert.match(
      await run(line, 0, [
        [/Passphrase for/, FIRST],
        [/again/, FIRST],
      ]),
      /runs the schedules/,
    );
    assert.match(await run('backup prod'), /\.gpg/);
  });

  it('stores a missing passphrase only if it opens the backups', async () => {
    await server.run(`rm ${SECRETS}`);
    assert.ok((await run('backup prod', 3)).includes(SETUP));
    await run(SETUP, 0, [
      [/Passphrase for/, SECOND],
      [/does not open[^]*Passphrase for/, FIRST],
    ]);
    assert.deepEqual([...(await stored())], [[VARIABLE, FIRST]]);
  });

  it('reports a wrong stored passphrase, and replaces it', async () => {
    await store({ [VARIABLE]: 'a mistyped one' });
    assert.ok((await run('backup prod', 3)).includes(SETUP));
    assert.match(await run(SETUP, 4), /new backups fail/);
    await run(SETUP, 0, [[/Enter keeps/, FIRST]]);
    assert.equal((await stored()).get(VARIABLE), FIRST);
  });

  it('changes a passphrase and a key, and still opens the older backup', async () => {
    await store({ [VARIABLE]: FIRST, AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'old' });
    await run(SETUP, 0, [
      [/Enter keeps/, SECOND],
      [/again/, SECOND],
      [/KEY_ID/, ''],
      [/SECRET_ACCESS/, 'another-key'],
    ]);
    const now = await stored();
    assert.deepEqual(
      [VARIABLE, 'AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY'].map((name) => now.get(name)),
      [SECOND, 'id', 'another-key'],
    );
    await run('backup prod');
    assert.match(await run('manage passphrase prod'), /current passphrase\n.*previous passphrase/);
  });

  it('reads the times of a script in the cluster’s zone, not in that of the laptop', async () => {
    Object.assign(laptop.env, { TZ: 'Asia/Tokyo' });
    assert.match(
      await run('list prod --since "2020-01-02 12:00" --at "3 Jan 2020 13:00"'),
      /since .*12:00.* until .*13:00/,
    );
  });

  it('logs a download, and reports an output that is full', async () => {
    await run('export prod .');
    assert.match(await run('manage activities'), /export +prod .*@laptop/);
    assert.match(await run('cat prod kv/a >/dev/full', 1), /Next: The output is incomplete/);
  });

  it('waits for a backup of another machine, until it is cancelled or that machine is gone', async () => {
    const [path = ''] = /^\/.*\.gpg$/m.exec(await run('backup prod')) ?? [];
    const lock = `${dirname(path)}/.lock`;
    const owner = { host: 'elsewhere', pid: 4711, space: 'another', token: 'another' };
    const holder = JSON.stringify({ ...owner, purpose: 'backup', since: new Date().toISOString() });
    const setHeartbeat = (time: string) => server.run(`touch -d '${time}' ${lock}`);
    await server.run(`mkdir ${lock} && cat > ${lock}.json`, holder);
    await setHeartbeat('1 hour');
    const waiting = /Waiting for the backup of "prod" that the machine elsewhere began/;
    await run('backup prod', 130, [[waiting, () => '\x03']]);
    const endHeartbeat = () => setHeartbeat('1 minute ago').then(() => '');
    assert.match(await run('backup prod', 0, [[waiting, endHeartbeat]]), /Waiting[^]*Backed up/);
  });
});
