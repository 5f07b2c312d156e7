import assert from 'node:assert/strict';
import { join } from 'node:path';
import { manualRestoreSteps } from '../../../src/systems/nomad/restore/manualSteps';
import { defaultVersion } from '../../programs/hashicorp/version';
import { type RunningNomad, startNomad } from '../../programs/nomad/server';
import { run } from '../../programs/processes';
import { expectError } from '../../support/expectError';
import type { NomadSite } from './support/nomadSite';
import {
  addJob,
  lineOf,
  passwordOf,
  pathWith,
  setPassword,
  useNomadSites,
} from './support/wholeCluster';

for (const version of ['oldest', 'newest'] as const) {
  describe(`Nomad: three servers with TLS and ACLs, ${version} version @repeatable`, function () {
    this.timeout(600_000);
    const { siteOf } = useNomadSites();
    let nomad: RunningNomad;
    let site: NomadSite;
    let follower: number;
    const status = () => site.withDependencies(({ adapter }) => adapter.status(site.context()));
    before(async () => {
      nomad = await startNomad({ version, servers: 3, tls: true });
      follower = ((await nomad.waitForLeader()) + 1) % 3;
      site = await siteOf({ ...nomad, address: nomad.addresses[follower] ?? '' });
      await setPassword(nomad, 'kept');
      await addJob(nomad, 'kept');
    });
    after(() => nomad.stop());

    it("connects with only the variables of Nomad's tool", async () => {
      const { cli } = await siteOf(nomad);
      await cli.configure({ prod: { system: 'nomad', encryption: 'none' } });
      const { code, err } = await cli.run(['backup', 'prod'], nomad.env());
      // The oldest version's snapshot lacks the key of the variable.
      assert.equal(code, version === 'oldest' ? 4 : 0, err);
    });

    it("restores a snapshot of Nomad's tool through a follower", async () => {
      const { servers, version: found } = await status();
      assert.deepEqual([servers.length, found], [3, nomad.version]);
      const path = join(site.folder, 'saved.snap');
      await nomad.cli(['operator', 'snapshot', 'save', path]);
      await setPassword(nomad, 'changed');
      await addJob(nomad, 'later');
      const saved = { ref: { kind: 'file', path } } as const;
      const plan = await site.plan(saved, {}, true);
      assert.equal(lineOf(plan, 'nomad.tokensStay').severity, 'info');
      const { checks, safetyBackup } = await site.carryOut(saved, plan);
      assert.ok(safetyBackup);
      assert.deepEqual(checks[0], { name: 'Job', expected: 1, found: 1 });
      assert.deepEqual(checks.at(-1), { name: 'Root keys that decrypt', expected: 1, found: 1 });
      assert.equal(await passwordOf(nomad), 'kept');
    });

    it('restores with the commands of the recovery sheet', async () => {
      await setPassword(nomad, 'kept');
      const { path: plain } = await site.backUp();
      await setPassword(nomad, 'changed');
      const [step] = manualRestoreSteps({
        plain,
        connection: site.cluster.connected.connection,
        env: {},
      });
      await run('bash', ['-ec', step?.commands ?? ''], {
        env: pathWith(nomad.program),
        input: `${nomad.token}\n`,
      });
      assert.equal(await passwordOf(nomad), 'kept');
    });

    // Nomad takes ten seconds to refuse a request, so one version is enough.
    if (version !== defaultVersion()) return;
    it('makes only stale backups without a leader, and blocks a restore', async () => {
      await setPassword(nomad, 'last');
      await nomad.until('the follower to have the write', async () => {
        const { body } = await nomad.request('GET', '/v1/var/whole/login?stale', {
          server: follower,
        });
        return body.includes('"last"') || undefined;
      });
      await Promise.all([1, 2].map((step) => nomad.stopServer((follower + step) % 3)));
      await nomad.until(
        'the leader to be lost',
        async () => (await status()).health === 'noLeader' || undefined,
      );
      await expectError(site.backUp(), 'nomad.noLeader');
      const backup = await site.backUp({ mode: 'stale' });
      assert.equal(lineOf(await site.plan(backup), 'nomad.health').severity, 'blocker');
      await site.configure({ staleLimit: 0.001 });
      await expectError(site.backUp({ mode: 'stale' }), 'nomad.staleTooOld');
    });
  });
}
