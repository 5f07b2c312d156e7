import assert from 'node:assert/strict';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import {
  MASTER_TOKEN,
  adapterFor,
  closeAdapters,
  context,
  refused,
  requestOk,
  save,
} from './support';

describe('Consul: the access test of a token', function () {
  this.timeout(120_000);
  let guarded: RunningConsul;
  let open: RunningConsul;

  before(async () => {
    [guarded, open] = await Promise.all([
      startConsul({ acl: { masterToken: MASTER_TOKEN } }),
      startConsul(),
    ]);
  });
  afterEach(closeAdapters);
  after(() => Promise.all([guarded.stop(), open.stop()]));

  const adapterWith = async (name: string, rules: string) => {
    await requestOk(guarded, 'PUT', '/v1/acl/policy', { Name: name, Rules: rules });
    const token = await requestOk(guarded, 'PUT', '/v1/acl/token', { Policies: [{ Name: name }] });
    return adapterFor({ address: guarded.address }, (token as { SecretID: string }).SecretID);
  };
  const testAccess = async (adapter: ReturnType<typeof adapterFor>) => {
    assert.ok(adapter.testAccess !== undefined);
    await adapter.testAccess(undefined, context());
  };

  it('fails for a read-only token, which cannot back up either', async () => {
    const rules = 'acl = "read" operator = "read" agent_prefix "" { policy = "read" }';
    const adapter = await adapterWith('reader', rules);
    assert.match((await refused(testAccess(adapter), 'consul.denied')).message, /acl = "write"/);
    await refused(save(adapter), 'consul.denied');
  });

  it('passes for a token with only the permission that a backup needs', async () => {
    const adapter = await adapterWith('writer', 'acl = "write"');
    await testAccess(adapter);
    assert.ok((await save(adapter)).bytes.length > 0);
  });

  it('fails for an unknown token, and for none', async () => {
    const { address } = guarded;
    await refused(testAccess(adapterFor({ address }, 'mistyped')), 'consul.tokenUnknown');
    const { message } = await refused(testAccess(adapterFor({ address })), 'consul.denied');
    assert.match(message, /no token is set/);
  });

  it('passes without a token if ACLs are disabled', () =>
    testAccess(adapterFor({ address: open.address })));
});
