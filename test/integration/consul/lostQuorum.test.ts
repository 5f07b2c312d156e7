import assert from 'node:assert/strict';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { startConsul, type RunningConsul } from '../../programs/consul/server';
import { run } from '../../programs/processes';
import { waitFor } from '../../programs/wait';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { runPrinted } from '../cli/support/docsCommands';
import { outputSchemas } from '../cli/support/outputSchemas';
import { MASTER_TOKEN, requestOk } from './support';

const recoverySchema = z.object({
  recovery: z.object({
    summary: z.string(),
    steps: z.array(z.object({ id: z.string(), commands: z.array(z.string()) })),
  }),
});
const repairSchema = z.object({ clusters: z.tuple([recoverySchema]) });
const settingsSchema = z.looseObject({ ports: z.looseObject({ server: z.number() }) });
const SERVERS = [0, 1, 2];
const PATIENCE = { timeoutMs: 90_000 };
const NO_SPARE = /one more server is lost/;

describe('Consul: three servers with ACLs and TLS, through each loss @repeatable', function () {
  this.timeout(240_000);
  let consul: RunningConsul;
  let at: CliWorkspace;

  beforeEach(async () => {
    const config = {
      // The fastest timing loses its leader on a busy machine.
      performance: { raft_multiplier: 3 },
      // By default, a server that has waited 200 ms for a core is not healthy.
      autopilot: { server_stabilization_time: '200ms', last_contact_threshold: '5s' },
    };
    const acl = { masterToken: MASTER_TOKEN };
    consul = await startConsul({ servers: 3, tls: true, acl, config });
    at = new CliWorkspace(join(consul.folder, 'operator'), { TOKEN: MASTER_TOKEN });
    await at.configure({
      prod: {
        system: 'consul',
        address: consul.addresses,
        token: { env: 'TOKEN' },
        caFile: consul.tls?.caFile,
        clientCert: consul.tls?.certFile,
        clientKey: consul.tls?.keyFile,
        tlsServerName: consul.tls?.serverName,
        staleLimit: 1,
      },
    });
    await requestOk(consul, 'PUT', '/v1/kv/a', Buffer.from('kept'));
    await at.json(['backup', 'prod']);
    await statusWith(/healthy \(3\/3 voters/);
  });
  afterEach(() => consul.stop());

  const dataFolder = (server: number) => join(consul.folder, `data-${server}`);
  const settingsFile = (server: number) => join(consul.folder, `server-${server}.json`);
  const settingsOf = async (server: number) =>
    settingsSchema.parse(JSON.parse(await readFile(settingsFile(server), 'utf8')));

  async function command(...args: string[]) {
    const { code, out, err } = await at.run(args);
    return { code, text: (out + err).replace(/\s+/g, ' ') };
  }

  function statusWith(expected: RegExp) {
    const read = async () => {
      const status = await command('status');
      return expected.test(status.text) ? status : undefined;
    };
    return waitFor(`the status ${expected.source}`, read, PATIENCE);
  }

  /** Dead servers count as alive for some seconds, so this waits for the summary. */
  async function printedSteps(summary: RegExp): Promise<(id: string) => string[]> {
    const read = async () => {
      const { out } = await at.run(['repair', 'prod', '--json']);
      const [{ recovery }] = repairSchema.parse(JSON.parse(out)).clusters;
      assert.match(recovery.summary, summary);
      return recovery.steps;
    };
    const steps = await waitFor('the steps', () => read().catch(() => undefined), PATIENCE);
    return (id) => steps.find((step) => step.id === id)?.commands ?? assert.fail(id);
  }

  async function assertValue(expected: string): Promise<void> {
    await consul.waitForLeader(PATIENCE.timeoutMs);
    assert.equal((await consul.request('GET', '/v1/kv/a?raw')).body.toString(), expected);
  }

  it('backs up without one server, and saves and recovers the last server', async () => {
    assert.doesNotMatch((await command('status')).text, NO_SPARE);
    assert.equal((await command('repair')).text, 'Nothing to repair in prod. ');
    const healthy = await command('repair', 'prod', '--step', 'save');
    assert.equal(healthy.code, 2);
    assert.match(healthy.text, /has a leader.* nothing to recover/);

    await consul.stopServer(0);
    await statusWith(NO_SPARE);
    const good = outputSchemas.create.parse(await at.json(['backup', 'prod'])).backup.manifest;
    await requestOk(consul, 'PUT', '/v1/kv/a', Buffer.from('last write'));

    await consul.stopServer(1);
    const step = await printedSteps(/1 server still runs/);
    const { text } = await command('repair');
    assert.match(text, /cp -a.*peers\.json/);
    assert.doesNotMatch(text, /--step/);
    assert.match((await command('repair', 'prod', '--step', 'save')).text, /done by hand/);
    await assert.rejects(runPrinted(at, step('save')), { code: 4, stderr: /last\s+\d+\s/ });
    assert.match((await command('status')).text, new RegExp(`At risk ${good.id}`));

    await consul.stopServer(2);
    const raft = await readFile(join(dataFolder(2), 'raft/raft.db'));
    await runPrinted(at, [...step('copy'), ...step('peers')]);
    await consul.startServer(2);
    await assertValue('last write');
    const copy = (await readdir(consul.folder)).find((name) => name.startsWith('data-2.copy-'));
    assert.ok(raft.equals(await readFile(join(consul.folder, copy ?? '', 'raft/raft.db'))));
    assert.match(await runPrinted(at, step('compare')), /kv\/a/);
    await at.json(['backup', 'prod']);
    const single = await statusWith(/healthy \(1\/1 voters/);
    assert.doesNotMatch(single.text, NO_SPARE);
    assert.equal(single.code, 0);
  });

  it('recovers a last server that was restarted, and makes no snapshot', async () => {
    await Promise.all(SERVERS.map(consul.stopServer));
    await consul.startServer(0);
    const step = await printedSteps(/No leader can be elected/);
    await statusWith(/NO LEADER/);
    await assert.rejects(runPrinted(at, step('save')), { stderr: /copy\s+its\s+data\s+folder/ });
    await consul.stopServer(0);
    const { ports } = await settingsOf(0);
    const asked = [`data=${dataFolder(0)}`, `address=127.0.0.1:${ports.server}`];
    await runPrinted(at, [...asked, ...step('copy'), ...step('peers')]);
    await consul.startServer(0);
    await assertValue('kept');
  });

  it('leads from empty servers to a restore', async () => {
    await Promise.all(SERVERS.map(consul.stopServer));
    assert.match((await command('repair')).text, /None of the 3 addresses.*start empty ones/);
    for (const server of SERVERS) {
      await rm(dataFolder(server), { recursive: true });
      const acl = { enabled: true, default_policy: 'deny' };
      await writeFile(settingsFile(server), JSON.stringify({ ...(await settingsOf(server)), acl }));
    }
    await consul.startServer(0);
    const step = await printedSteps(/servers are new/);
    await Promise.all(SERVERS.map(consul.startServer));
    await statusWith(/healthy.*does not know this token/);
    const early = await waitFor(
      'the end of the legacy mode in which new servers start their ACLs',
      async () => {
        const refused = await command('restore', 'prod', '--yes');
        return refused.text.includes('legacy mode') ? undefined : refused;
      },
      PATIENCE,
    );
    assert.equal(early.code, 3);
    assert.match(early.text, /"consul acl bootstrap"/);

    const env = {
      CONSUL_HTTP_ADDR: consul.address,
      CONSUL_CACERT: consul.tls?.caFile ?? '',
      CONSUL_CLIENT_CERT: consul.tls?.certFile ?? '',
      CONSUL_CLIENT_KEY: consul.tls?.keyFile ?? '',
    };
    const bootstrap = () =>
      run(consul.program, ['acl', 'bootstrap'], { env }).catch(() => undefined);
    const created = await waitFor('the first token', bootstrap, PATIENCE);
    const token = /SecretID:\s+(\S+)/.exec(created)?.[1] ?? '';
    const withToken = new CliWorkspace(at.folder, { TOKEN: token });
    const plan = await runPrinted(withToken, step('restore'));
    const [restore] = /cluster-backup restore \w{26}.*/.exec(plan) ?? assert.fail(plan);
    const printed = await runPrinted(withToken, [`${restore} || echo "exit $?"`]);
    assert.match(printed, /exit 4/);
    assert.match(
      printed.replace(/\s+/g, ' '),
      /were not compared.*token from the time of the backup/,
    );
    await assertValue('kept');
    await at.json(['backup', 'prod']);
  });
});
