import assert from 'node:assert/strict';
import { join } from 'node:path';
import { startConsul, type RunningConsul } from '../../programs/consul/server';
import { waitFor } from '../../programs/wait';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { requestOk } from './support';

const PATIENCE = { timeoutMs: 90_000 };

describe('Consul: four servers that are lost in turn @repeatable', function () {
  this.timeout(240_000);
  let consul: RunningConsul;
  let at: CliWorkspace;

  before(async () => {
    const autopilot = { server_stabilization_time: '200ms', cleanup_dead_servers: false };
    const config = { performance: { raft_multiplier: 3 }, autopilot };
    consul = await startConsul({ servers: 4, config });
    at = new CliWorkspace(join(consul.folder, 'operator'), {});
    await at.configure({ prod: { system: 'consul', address: consul.addresses } });
    await untilPrinted('status', /4\/4 voters/);
    await consul.stopServer(0);
    await consul.waitForLeader(PATIENCE.timeoutMs);
  });
  after(() => consul.stop());

  function untilPrinted(command: string, expected: RegExp) {
    const check = async () => {
      const { out, err } = await at.run([command]);
      assert.match((out + err).replace(/\s+/g, ' '), expected);
      return true;
    };
    return waitFor(expected.source, check, PATIENCE);
  }

  it('has a step for a degraded cluster', () =>
    untilPrinted('repair', /server-0 .*needs no restore.*Start or replace the servers/));

  it('saves the server with the newest data, although an older one is listed first', async () => {
    await requestOk(consul, 'PUT', '/v1/kv/late', Buffer.from('last write'));
    const isApplied = async () =>
      (await fetch(`${consul.addresses[3]}/v1/kv/late?stale`)).ok || undefined;
    await waitFor('the write on the last server', isApplied, PATIENCE);
    await Promise.all([1, 2].map(consul.stopServer));
    await untilPrinted('status', /NO LEADER/);
    await consul.startServer(0);
    await waitFor(
      'the first server',
      () => fetch(`${consul.addresses[0]}/v1/status/leader`),
      PATIENCE,
    );
    const { out, err } = await at.run(['backup', 'prod', '--mode', 'stale']);
    const [id] = /\b[0-9A-Z]{26}\b/.exec(out + err) ?? assert.fail(out + err);
    assert.match((await at.run(['ls', id, 'kv/'])).out, /late/);
  });
});
