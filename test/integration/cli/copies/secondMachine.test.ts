import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { cp, mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { type RunningConsul, startConsul } from '../../../programs/consul/server';
import { temporaryFolder } from '../../../programs/folders';
import { CliWorkspace } from '../support/cliWorkspace';
import { type Answer, onTerminal } from '../support/onTerminal';
import { ACCEPT } from '../support/setupAnswers';

const PASSPHRASE = 'correct horse battery';
const TOKEN = randomUUID();

describe('A second machine that adds a Consul with ACLs from its copies', function () {
  this.timeout(300_000);
  let production: RunningConsul;
  let root: Awaited<ReturnType<typeof temporaryFolder>>;
  let location: string;
  let first: string;

  async function machine(name: string, env = {}): Promise<CliWorkspace> {
    await mkdir(join(root.path, name));
    return new CliWorkspace(join(root.path, name), env);
  }
  const said = async (at: CliWorkspace, ...args: string[]) => {
    const { out, err } = await at.run(args);
    return (err + out).replace(/\s+/g, ' ');
  };
  const connectTo = ({ address }: RunningConsul): Answer[] => [
    [/Connect as the lost.*: /, 'no'],
    [/Address.*: /, address],
  ];
  const OPEN: Answer[] = [
    [/only a test.*: /, ''],
    [/Passphrase of/, PASSPHRASE],
  ];
  const ADD: Answer[] = [
    [/Backup folder \(it was/, ''],
    [/Add "prod" to/, ''],
  ];

  before(async () => {
    [production, root] = await Promise.all([
      startConsul({ acl: { masterToken: TOKEN } }),
      temporaryFolder('second'),
    ]);
    location = join(root.path, 'copies');
    const old = await machine('old', { PASSPHRASE, TOKEN });
    const prod = {
      system: 'consul',
      address: production.address,
      token: { env: 'TOKEN' },
      encryption: { passphrase: { env: 'PASSPHRASE' } },
      copies: [location],
      policy: { schedules: [{ interval: '1d', count: 7 }] },
    };
    await old.configure({ prod });
    const made = z.object({ backup: z.object({ manifest: z.object({ id: z.string() }) }) });
    for (const body of ['one', 'two']) {
      await production.request('PUT', '/v1/kv/app/mode', { body });
      const { id } = made.parse(await old.json(['backup', 'prod'])).backup.manifest;
      if (body === 'one') first = id;
    }
  });
  after(() => Promise.all([production.stop(), root.remove()]));

  /** Each test continues where the previous one ended. */
  describe('for a colleague', () => {
    let at: CliWorkspace;

    it('proposes the variable whose token works', async () => {
      const env = { CONSUL_HTTP_ADDR: production.address, CONSUL_HTTP_TOKEN: TOKEN };
      at = await machine('colleague', env);
      const { code, text } = await onTerminal(at, `cluster-backup init --from ${location}`, [
        ...OPEN,
        ...connectTo(production),
        [/Login \[1\]: /, ''],
        ...ADD,
        [/Show the plan.*: /, 'no'],
        [/Store the secrets.*: /, ''],
      ]);
      assert.equal(code, 0, text);
      assert.match(await readFile(at.config, 'utf8'), /"env": "CONSUL_HTTP_TOKEN"/, text);
    });

    it('advises a restore only for a cluster that has lost its data', async () => {
      const text = await said(at, 'status', 'prod');
      assert.match(text, /has its data, do not restore it.*add it as a server.*If it has lost/);
    });

    it('reads the copies for a history and a search', async () => {
      const history = await said(at, 'history', 'prod', 'kv/app/mode', '--patch');
      assert.match(history, /first seen.*\+one.*changed.*-one.*\+two/);
      const found = await said(at, 'find', '--all', 'app/mode');
      assert.match(found, /prod kv\/app\/mode/);
      assert.doesNotMatch(history + found, /only as copies/);
    });

    it("says whether the cluster's name means the live cluster or a backup", async () => {
      assert.match(
        await said(at, 'diff', first, 'prod'),
        /Comparing with the live cluster "prod".*The live cluster "prod" differs from/,
      );
      assert.match(await said(at, 'diff', 'prod'), /the newest restorable backup of "prod".*live/);
      assert.match(await said(at, 'diff', '--help'), /for the live cluster, not a backup/);
      assert.match(await said(at, 'undo', '--help'), /"now" for the live cluster/);
    });
  });

  describe('after a restore that has replaced the tokens', () => {
    let empty: RunningConsul;
    let bootstrap: string;
    let copies: string;

    beforeEach(async () => {
      empty = await startConsul({ acl: { masterToken: randomUUID() } });
      await createToken((bootstrap = randomUUID()));
      copies = join(root.path, randomUUID());
      await cp(location, copies, { recursive: true });
    });
    afterEach(() => empty.stop());

    /** Unlike the token in the server's configuration, it does not come back after a restore. */
    function createToken(SecretID: string) {
      const token = { SecretID, Policies: [{ Name: 'global-management' }] };
      return empty.request('PUT', '/v1/acl/token', { body: JSON.stringify(token) });
    }

    const RESTORE: Answer[] = [
      [/Show the plan.*: /, ''],
      [/to check the restore with.*: /, TOKEN],
      [/to confirm: /, 'prod'],
    ];

    it('names the variable to change, and stores the passphrase', async () => {
      const at = await machine('variable', { BOOTSTRAP: bootstrap });
      const settings = `--set address=${empty.address} --set token=env:BOOTSTRAP`;
      const { code, text } = await onTerminal(
        at,
        `cluster-backup init --from ${copies} ${settings}`,
        [...OPEN, ...ADD, ...RESTORE, [/Store the secrets.*: /, '']],
      );
      assert.equal(code, 4, text);
      assert.doesNotMatch(text, /acl bootstrap/);
      assert.match(text.replace(/\s+/g, ' '), /Set BOOTSTRAP to .*"cluster-backup init prod/);
      await at.json(['verify', 'prod']);
      const finished = await onTerminal(
        at,
        'cluster-backup init prod',
        [
          [/change it \[1\]: /, 'save without a backup'],
          [/Start the schedule now.*: /, 'no'],
        ],
        { BOOTSTRAP: TOKEN },
      );
      assert.equal(finished.code, 0, finished.text);
    });

    it('asks for a token that works, and backs up with it', async () => {
      const at = await machine('typed');
      const { code, text } = await onTerminal(at, `cluster-backup init --from ${copies}`, [
        ...OPEN,
        ...connectTo(empty),
        [/ACL token \(Enter.*: /, bootstrap],
        ...ADD,
        ...RESTORE,
        [/from the time of the backup.*: /, 'mistyped'],
        [/from the time of the backup.*: /, TOKEN],
        ACCEPT,
        [/Start the schedule now.*: /, 'no'],
      ]);
      assert.equal(code, 0, text);
      assert.match(text, /Restored "prod"[^]*Backed up "prod"/);
      assert.ok(!text.includes(TOKEN));
    });

    it('stores the secrets if the restore fails, and later replaces the stored token', async () => {
      const at = await machine('stored');
      const line = `cluster-backup init --from ${copies}`;
      const later = randomUUID();
      const refused = await onTerminal(at, line, [
        ...OPEN,
        ...connectTo(empty),
        [/ACL token \(Enter.*: /, later],
        ...ADD,
        [/Show the plan.*: /, ''],
        [/Store the secrets.*: /, ''],
      ]);
      assert.equal(refused.code, 3, refused.text);
      await createToken(later);
      const { code, text } = await onTerminal(at, line, [
        ...RESTORE,
        [/from the time of the backup.*: /, TOKEN],
        ACCEPT,
        [/Start the schedule now.*: /, 'no'],
      ]);
      assert.equal(code, 0, text);
      await at.json(['backup', 'prod']);
    });
  });
});
