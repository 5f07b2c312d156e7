import assert from 'node:assert/strict';
import { copyFile, cp } from 'node:fs/promises';
import { join } from 'node:path';
import { type RunningNomad, startNomad } from '../../programs/nomad/server';
import type { SiteBackup } from '../../support/clusterSite';
import { expectError } from '../../support/expectError';
import { followDisasterRecovery } from '../cli/support/docsCommands';
import { type NomadSite, PATIENT } from './support/nomadSite';
import {
  addJob,
  lineOf,
  passwordOf,
  pathWith,
  purgeJob,
  setPassword,
  useNomadSites,
} from './support/wholeCluster';

const SNAPSHOT = '/v1/operator/snapshot';

describe('Nomad: restoring a whole snapshot', function () {
  this.timeout(600_000);
  const { siteOf, relayTo } = useNomadSites();
  let nomad: RunningNomad, old: RunningNomad;
  let site: NomadSite, oldSite: NomadSite;
  let backup: SiteBackup, oldBackup: SiteBackup;
  before(async () => {
    [nomad, old] = await Promise.all([
      startNomad({ version: 'newest' }),
      startNomad({ version: 'oldest', config: { region: 'north' } }),
    ]);
    await Promise.all([setPassword(nomad, 'kept'), addJob(nomad, 'web'), setPassword(old, 'old')]);
    [site, oldSite] = await Promise.all([siteOf(nomad), siteOf(old)]);
    [backup, oldBackup] = await Promise.all([site.backUp(), oldSite.backUp()]);
  });
  after(() => Promise.all([nomad.stop(), old.stop()]));

  it('blocks a snapshot with a record type that the target lacks, even if that is accepted', async () => {
    const plan = await oldSite.plan(backup, { accept: ['nomad.tooOld', 'nomad.otherRegion'] });
    assert.match(lineOf(plan, 'nomad.tooOld').detail ?? '', /WrappedRootKeys/);
    await expectError(oldSite.carryOut(backup, plan), 'core.notRestorable');
    assert.equal(await passwordOf(old), 'old');
  });

  it('blocks a redacted snapshot', async () => {
    const path = join(site.folder, 'redacted.snap');
    await copyFile(backup.path, path);
    await nomad.cli(['operator', 'snapshot', 'redact', path]);
    const plan = await site.plan({ ref: { kind: 'file', path } });
    assert.equal(lineOf(plan, 'nomad.redactedKeys').severity, 'blocker');
  });

  it('names the clients that joined later, and afterwards those that did not return', async () => {
    let names = ['returns', 'silent'];
    const relay = await relayTo(nomad, ({ url, method }, to) => {
      if (method === 'PUT') names = ['returns'];
      const nodes = names.map((Name) => ({ ID: Name, Name, Status: 'ready' }));
      return (
        url?.startsWith('/v1/nodes') &&
        to.writeHead(200, { 'x-nomad-index': 1e6 }).end(JSON.stringify(nodes))
      );
    });
    const at = await siteOf(relay, { timeouts: { ...PATIENT, clients: 0.001 } });
    const plan = await at.plan(backup);
    assert.match(lineOf(plan, 'nomad.laterClients').detail ?? '', /returns.*silent/);
    const error = await expectError(at.carryOut(backup, plan), 'core.checkAfterRestore');
    assert.match(`${error.message} ${error.next}`, /did not register again .*: silent\. .*Restart/);
    for (const text of [lineOf(plan, 'nomad.workloads').detail, at.log.all.join('\n')])
      assert.match(text ?? '', /Restart the Nomad agent on each client/);
  });

  it('names the jobs that would run again, also without a client', async () => {
    await addJob(nomad, 'import', { Type: 'batch' });
    await addJob(nomad, 'nightly', { Type: 'batch', Periodic: { Spec: '0 0 1 1 *' } });
    await addJob(nomad, 'steady');
    const before = await site.backUp();
    await purgeJob(nomad, 'web');
    assert.match(
      lineOf(await site.plan(before), 'nomad.jobsRunAgain').detail ?? '',
      /backup: default\/web\. Batch.*: default\/import\. Periodic.*: default\/nightly\./,
    );
  });

  it('refuses to run a batch job again that has finished since the backup', async () => {
    const before = await site.backUp();
    const jobs = [{ ID: 'import', Namespace: 'default', Stop: false, Status: 'dead' }];
    const at = await siteOf(
      await relayTo(
        nomad,
        ({ url }, to) =>
          url?.startsWith('/v1/jobs') &&
          to.writeHead(200, { 'x-nomad-index': 1e6 }).end(JSON.stringify(jobs)),
      ),
    );
    assert.equal(lineOf(await at.plan(before), 'nomad.finishedJobs').severity, 'blocker');
    assert.ok((await at.plan(before, { accept: ['nomad.finishedJobs'] })).possible);
  });

  it('ends with 4 for jobs with sticky volumes, and refuses to create one unasked', async () => {
    const Volumes = { data: { Name: 'data', Type: 'host', Source: 'data', Sticky: true } };
    const Tasks = [{ Name: 'db', Driver: 'exec', Config: { command: 'true' } }];
    await addJob(nomad, 'db', { TaskGroups: [{ Name: 'db', Volumes, Tasks }] });
    const { manifest } = await site.backUp();
    const whole = await site.cli.run(['restore', manifest.id, '--yes']);
    assert.equal(whole.code, 4, whole.err);
    assert.match(whole.err, /sticky\s+volumes:\s+default\/db/);
    await purgeJob(nomad, 'db');
    const single = await site.cli.run([
      'restore',
      manifest.id,
      '--only',
      'job/default/db',
      '--yes',
    ]);
    assert.equal(single.code, 3, single.err);
    assert.match(single.out + single.err, /--accept nomad\.stickyVolumes/);
  });

  it('fails if the restored settings stop the scheduler, and leaves no variable behind', async () => {
    const path = '/v1/operator/scheduler/configuration';
    await nomad.api('PUT', path, { PauseEvalBroker: true });
    const paused = await site.backUp();
    const plan = await site.plan(paused);
    assert.equal(lineOf(plan, 'nomad.schedulingStopped').severity, 'warning');
    const { code, err } = await site.cli.run(['restore', paused.manifest.id, '--yes']);
    assert.equal(code, 4, err);
    const next = err.slice(err.lastIndexOf('Next:')).replace(/\s+/g, ' ');
    await nomad.cli(/`nomad (.*)`/.exec(next)?.[1]?.split(' ') ?? []);
    assert.match(JSON.stringify(await nomad.api('GET', path)), /"PauseEvalBroker":false/);
    assert.equal((await nomad.api<unknown[]>('GET', '/v1/vars')).length, 1);
  });

  it('blocks a backup whose keyring provider the cluster lacks, in both directions', async () => {
    const keyring = [{ aead: { name: 'other', active: true } }];
    const other = await startNomad({ version: 'newest', acl: false, config: { keyring } });
    try {
      const at = await siteOf(other);
      const own = await at.backUp();
      assert.match(String(own.manifest.needs?.[0]?.title), /"aead\.other"/);
      assert.equal(lineOf(await at.plan(own), 'nomad.externalKeys').severity, 'info');
      assert.equal(lineOf(await at.plan(backup), 'nomad.noAcls').severity, 'blocker');
      assert.equal(lineOf(await site.plan(own), 'nomad.externalKeys').severity, 'blocker');
      assert.match(
        lineOf(await at.plan(backup), 'nomad.externalKeys').detail ?? '',
        /keyring "aead" {}/,
      );
    } finally {
      await other.stop();
    }
  });

  it('falls back to a stale safety backup', async () => {
    const at = await siteOf(
      await relayTo(
        nomad,
        ({ url, method }, to) =>
          method === 'GET' && url === SNAPSHOT && to.writeHead(500).end('No cluster leader'),
      ),
    );
    assert.ok((await at.carryOut(backup, await at.plan(backup, {}, true))).safetyBackup);
    assert.match(at.log.all.join('\n'), /in mode "stale" instead/);
  });

  for (const [text, code] of [
    ['failed to read snapshot file: unexpected EOF', 'nomad.restoreRejected'],
    ['leadership lost while committing log', 'nomad.restoreUnconfirmed'],
  ] as const) {
    it(`reports "${text}" as ${code}`, async () => {
      const at = await siteOf(
        await relayTo(
          nomad,
          (from, to) =>
            from.method === 'PUT' && from.resume().on('end', () => to.writeHead(500).end(text)),
        ),
      );
      await expectError(at.carryOut(backup, await at.plan(backup)), code);
    });
  }

  it('says that the restore is complete if the token no longer works', async () => {
    const { SecretID } = await nomad.api<{ SecretID: string }>('POST', '/v1/acl/token', {
      Type: 'management',
    });
    const at = await siteOf({ address: nomad.address, token: SecretID });
    await expectError(at.carryOut(backup, await at.plan(backup)), 'nomad.restoreUnchecked');
  });

  it('restores with the commands of docs/disaster-recovery.md', () =>
    followDisasterRecovery({
      folder: join(site.folder, 'page'),
      cluster: { system: 'nomad', address: nomad.address },
      env: { NOMAD_ADDR: nomad.address, NOMAD_TOKEN: nomad.token, OLD_TOKEN: nomad.token },
      copies: join(site.folder, 'copies'),
      lose: () => setPassword(nomad, 'lost'),
      assertRestored: async () => assert.equal(await passwordOf(nomad), 'kept'),
    }));

  it('rehearses, but not without the keys or with a program that is too old', async () => {
    const rehearse = ({ cli }: NomadSite, { manifest }: SiteBackup, { program }: RunningNomad) =>
      cli.run(['verify', manifest.id, '--restore', '--json'], pathWith(program));
    const [good, keyless, tooOld] = await Promise.all([
      rehearse(site, backup, nomad),
      rehearse(oldSite, oldBackup, old),
      rehearse(site, backup, old),
    ]);
    assert.equal(good.code, 0, good.out + good.err);
    assert.match(good.out, /"job": ?1,\s*"variable": ?1/);
    assert.notEqual(keyless.code, 0);
    assert.match(keyless.out, /lacks the keys.*server\/keystore/);
    assert.match(tooOld.out + tooOld.err, /noRehearsalServer[^]*too old/);
  });

  it('names the missing active key of a cluster without variables', async () => {
    await old.api('DELETE', '/v1/var/whole/login');
    const empty = await oldSite.backUp().finally(() => setPassword(old, 'old'));
    assert.match(String(empty.manifest.gaps?.[0]?.text), /workload identities/);
    assert.equal(lineOf(await site.plan(empty), 'nomad.missingKeys').severity, 'blocker');
  });

  it('refuses to back up another cluster under the same name', async () => {
    const at = await siteOf(nomad);
    await at.backUp();
    await at.configure({ address: old.address });
    const { out, err } = await at.cli.run(['backup', 'prod', '--json'], { TOKEN: old.token });
    assert.match(out + err, /core\.otherCluster/);
  });

  // Last, because it replaces the tokens.
  it('names missing keys at backup, in the plan and in the check, whose advice works', async () => {
    assert.equal(backup.manifest.gaps, undefined);
    assert.match(String(oldBackup.manifest.gaps?.[0]?.text), /lacks the keys for 1 variable/);
    assert.match((await oldSite.cli.run(['status'])).out, /at risk/i);
    const accept = ['nomad.otherRegion', 'nomad.missingKeys'];
    const blocked = await site.plan(oldBackup);
    for (const code of accept) assert.equal(lineOf(blocked, code).severity, 'blocker');
    assert.equal(lineOf(blocked, 'nomad.otherServers').severity, 'warning');
    assert.equal(blocked.asksForSecret?.field, 'token');
    const restoring = site.carryOut(oldBackup, await site.plan(oldBackup, { accept }), {
      token: old.token,
    });
    assert.match((await expectError(restoring, 'core.checkAfterRestore')).next, /server\/keystore/);
    nomad.token = old.token;
    const keystore = (of: RunningNomad) => join(of.dataFolder(0), 'server/keystore');
    await cp(keystore(old), keystore(nomad), { recursive: true });
    await nomad.restartServer(0);
    assert.equal(await passwordOf(nomad), 'old');
  });
});
