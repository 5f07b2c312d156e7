import assert from 'node:assert/strict';
import { createHash, randomBytes, randomUUID } from 'node:crypto';
import { formatById } from '../../../src/systems/formats';
import { createNomadAdapter } from '../../../src/systems/nomad/adapter';
import { nomad as definition } from '../../../src/systems/nomad/definition';
import { adapterContract } from '../../contract/adapter';
import { nomadVersions, type RunningNomad, sharedNomad } from '../../programs/nomad/server';
import { freePorts } from '../../programs/ports';
import { ENCRYPTED } from '../../support/clusterSite';
import { expectError } from '../../support/expectError';
import { type NomadSite, PATIENT } from './support/nomadSite';
import { lineOf, useNomadSites } from './support/wholeCluster';

const SNAPSHOT = '/v1/operator/snapshot';

describe('Nomad: backups', function () {
  this.timeout(300_000);
  const { siteOf, relayTo } = useNomadSites();
  let nomad: RunningNomad;
  let nowhere: string;
  before(async () => {
    nomad = await sharedNomad();
    nowhere = `http://127.0.0.1:${(await freePorts(1)).join()}`;
    // Enough data that a backup can be cancelled before it finishes.
    for (let i = 0; i < 8; i++)
      await nomad.api('PUT', `/v1/var/large/${i}`, {
        Items: { a: randomBytes(30_000).toString('hex') },
      });
  });
  const adapterAt = (address: string) =>
    createNomadAdapter(
      {
        name: 'prod',
        system: 'nomad',
        connection: { address, timeouts: PATIENT },
        secrets: { token: nomad.token },
      },
      {},
    );
  const testAccess = (site: NomadSite) =>
    site.withDependencies(async ({ adapter }) => adapter.testAccess?.(undefined, site.context()));
  async function siteWithPolicy(Name: string, Rules: string) {
    await nomad.api('POST', `/v1/acl/policy/${Name}`, { Name, Rules });
    const { SecretID } = await nomad.api<{ SecretID: string }>('POST', '/v1/acl/token', {
      Type: 'client',
      Policies: [Name],
    });
    return siteOf({ address: nomad.address, token: SecretID });
  }

  adapterContract(definition, () => ({
    adapter: () => adapterAt(nomad.address),
    unreachable: () => adapterAt(nowhere),
    secrets: [nomad.token],
    check: async (bytes) => {
      const checker = (await formatById('nomad')).checker();
      await checker.push(bytes);
      return checker.finish();
    },
  }));

  it('says what an unencrypted backup gives away', async () => {
    const site = await siteOf(nomad);
    const { out, err } = await site.cli.run(['backup', 'prod']);
    assert.match(
      out + err,
      nomad.version === nomadVersions.oldest ? /every\s+ACL/ : /every\s+variable/,
    );
    await site.configure(ENCRYPTED);
    assert.doesNotMatch(String((await site.backUp()).manifest.notes), /not encrypted/);
  });

  it('refuses a missing, an unknown and a weak token, in the test of access too', async () => {
    const { address } = nomad;
    for (const site of [
      await siteOf({ address }),
      await siteOf({ address, token: randomUUID() }),
      await siteWithPolicy('weak', 'node { policy = "read" }'),
    ]) {
      await expectError(testAccess(site), 'nomad.denied');
      await expectError(site.backUp(), 'nomad.denied');
    }
    await testAccess(await siteOf(nomad));
  });

  it("backs up with an operator's token if Nomad allows that, but never restores with it", async () => {
    const isOld = nomad.version === nomadVersions.oldest;
    const site = await siteWithPolicy(
      'saver',
      `operator { ${isOld ? 'policy = "read"' : 'capabilities = ["snapshot-save"]'} }`,
    );
    const saver = isOld ? await siteOf(nomad) : site;
    await testAccess(saver);
    assert.equal(
      lineOf(await site.plan(await saver.backUp()), 'nomad.needsManagement').severity,
      'blocker',
    );
  });

  it('names a wrong region', async () => {
    await expectError((await siteOf(nomad, { region: 'moon' })).backUp(), 'nomad.wrongRegion');
  });

  it('fails if the snapshot does not match its digest', async () => {
    const snapshot = await nomad.snapshot();
    const digest = `sha-256=${createHash('sha256').digest('base64')}`;
    const relay = await relayTo(
      nomad,
      ({ url }, to) => url === SNAPSHOT && to.writeHead(200, { digest }).end(snapshot),
    );
    await expectError((await siteOf(relay)).backUp(), 'nomad.digestMismatch');
  });

  it('has a time limit of its own for the first byte', async () => {
    const relay = await relayTo(nomad, ({ url }) => url === SNAPSHOT);
    const site = await siteOf(relay, { timeouts: { ...PATIENT, prepare: 0.1 } });
    await expectError(site.backUp(), 'http.timeout');
  });

  it('names a command that causes the write which Nomad waits for', async () => {
    const text =
      'cannot take snapshot now, wait until the configuration entry at 9 has been applied';
    const relay = await relayTo(
      nomad,
      ({ url }, to) => url === SNAPSHOT && to.writeHead(500).end(text),
    );
    const { next } = await expectError((await siteOf(relay)).backUp(), 'nomad.needsWrite');
    const site = await siteOf(nomad);
    const index = async () => (await site.backUp()).manifest.snapshot?.index ?? 0;
    const before = await index();
    await nomad.cli(/`nomad (.*)`/.exec(next)?.[1]?.split(' ') ?? []);
    assert.ok((await index()) > before);
  });
});
