import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { makeBackup, makeEnvironment } from '../../mocks/upsun/factories';
import { countingProxy } from './countingProxy';
import { UpsunFixture } from './fixture';
import { expectHosted } from '../../support/expectResult';

const CHILD = join(__dirname, '../../support/crash/hostedCreateChild.js');

describe('Upsun: the adapter with odd responses, many environments and a crash', function () {
  this.timeout(180_000);
  let site: UpsunFixture;
  beforeEach(async () => (site = await UpsunFixture.start()));
  afterEach(() => site.finish());

  it('lists a thousand environments with one request each, and reports progress', async () => {
    const state = site.mockServer.project();
    const { id: project } = state.project;
    for (let n = state.environments.length; n < 1000; n++) {
      const id = `feature/pr-${n}`;
      state.environments.push(makeEnvironment({ id, project }));
      if (n % 10 === 0) state.backups.push(makeBackup({ environment: id }));
    }
    const run = site.context();
    const cluster = await site.cluster();
    const { backups, warnings } = await site.operations.listHosted({ cluster }, run);
    assert.deepEqual(warnings, []);
    assert.deepEqual(backups.map(({ id }) => id).sort(), state.backups.map(({ id }) => id).sort());
    assert.equal(site.sent(/^GET .*\/backups$/).length, 1000);
    const last = run.updates.at(-1);
    assert.deepEqual([last?.done, last?.total], [1000, 1000]);
  });

  it('stops listing when it is cancelled, and sends no more requests', async () => {
    const state = site.mockServer.project();
    for (let n = 0; n < 300; n++) {
      state.environments.push(makeEnvironment({ id: `pr-${n}`, project: state.project.id }));
    }
    const stop = new AbortController();
    const run = site.context(stop.signal);
    const listing = site.operations.listHosted(
      { cluster: await site.cluster() },
      {
        ...run,
        progress: ({ done = 0 }) => {
          if (done >= 20) stop.abort();
        },
      },
    );
    await site.refused(listing, 'core.cancelled');
    const asked = site.sent(/\/backups$/).length;
    // Twenty were answered, and at most `parallel` more are in flight.
    assert.ok(asked <= 20 + 6, String(asked));
  });

  it('follows no redirect, so the access token is sent nowhere else', async () => {
    const came: string[] = [];
    const elsewhere = createServer((request, response) => {
      came.push(request.url ?? '');
      response.end('{}');
    }).listen(0, '127.0.0.1');
    await once(elsewhere, 'listening');
    const { port } = elsewhere.address() as AddressInfo;
    site.mockServer.faults.answers(
      {
        kind: 'answer',
        status: 302,
        headers: { location: `http://127.0.0.1:${port}/taken` },
      },
      { line: /^GET \/projects/ },
    );
    const cluster = await site.cluster();
    await assert.rejects(site.operations.status({ cluster }, site.context()));
    elsewhere.close();
    assert.deepEqual(came, []);
  });

  it('fails if a list has endless pages', async () => {
    const body = JSON.stringify({
      items: [],
      _links: { next: { href: '/organizations?page[after]=again' } },
    });
    site.mockServer.faults.answers(
      { kind: 'answer', status: 200, body },
      { line: /\/organizations/ },
    );
    const cluster = await site.cluster();
    const error = await site.refused(
      site.operations.setupOptions({ cluster, field: 'organization' }, site.context()),
      'upsun.notApi',
    );
    assert.match(error.message, /too many pages/);
    assert.ok(site.sent(/\/organizations/).length <= 3);
  });

  it('warns about an environment with a malformed response, and lists the others', async () => {
    const cluster = await site.cluster();
    for (const body of ['null', '{"items":[]}', '[{"id":7}]', '[[]]', '"x"', '[{"id":"a"']) {
      site.mockServer.faults.answers(
        { kind: 'answer', status: 200, body },
        { line: /environments\/main\/backups$/ },
      );
      const { backups, warnings } = await site.operations.listHosted({ cluster }, site.context());
      assert.equal(warnings.length, 1, body);
      assert.match(warnings[0] ?? '', /^Backups of main are missing here: .*(JSON|form)/);
      assert.ok(backups.length > 0);
    }
  });

  it('passes markup and control characters on as plain text, and shows no secret', async () => {
    const evil = '</table><script>x</script> **a** [b](command:c) \u001b[2J';
    site.mockServer.environment('main').title = evil;
    const [row] = (await site.list()).filter(({ group }) => group === 'main');
    assert.equal(new Map(row?.facts).get('Title of environment'), evil);
    const { apiToken } = site.mockServer;
    site.mockServer.faults.answers(
      { kind: 'answer', status: 400, body: JSON.stringify({ message: `you sent ${apiToken}` }) },
      { line: /^POST \/oauth2/ },
    );
    // Another address, so that no cached token is used.
    const proxy = await countingProxy(site.mockServer.authAddress, /./);
    try {
      const cluster = await site.cluster({ authAddress: proxy.address });
      const status = site.operations.status({ cluster }, site.context());
      const error = await site.refused(status, 'upsun.badToken');
      assert.ok(!error.message.includes(apiToken));
    } finally {
      await proxy.close();
    }
  });

  it('can start a new backup after it was killed, while the platform finished the old one', async () => {
    site.mockServer.hold(true);
    const cluster = await site.cluster();
    const job = { options: site.options, cluster, on: 'staging', mode: 'live' };
    const child = spawn(process.execPath, [CHILD, JSON.stringify(job)], { stdio: 'ignore' });
    const [, signal] = (await once(child, 'close')) as [unknown, string | null];
    assert.equal(signal, 'SIGKILL');
    const [under] = (await site.list()).filter(({ state }) => state === 'inProgress');
    assert.equal(under?.group, 'staging');
    site.mockServer.hold(false);
    await site.mockServer.idle();
    assert.equal((await site.list()).find(({ id }) => id === under.id)?.state, 'ready');
    const made = await expectHosted(
      site.operations.backup({ cluster, mode: 'live', on: 'staging' }, site.context()),
    );
    assert.equal(made.state, 'ready');
    assert.notEqual(made.id, under.id);
  });
});
