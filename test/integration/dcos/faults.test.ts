import assert from 'node:assert/strict';
import type { ResolvedCluster } from '../../../src/runtime/cluster/resolvedCluster';
import type { DcosSettings } from '../../mocks/dcos/contract';
import { expectError } from '../../support/expectError';
import { CREATE, DELETE, DcosFixture, LIST, LOGIN, POLL, RESTORE } from './fixture';

/** An operation, the request that performs it, and how to check its result. */
interface OperationCase {
  name: string;
  line: RegExp;
  /** True if the operation changes something, and so must be sent only once. */
  changes: boolean;
  run: (
    site: DcosFixture,
    id: string,
    of?: ResolvedCluster,
    abort?: AbortSignal,
  ) => Promise<unknown>;
  /** Checks the server's state after the operation. */
  isDone: (site: DcosFixture, id: string) => boolean;
}

const operationCases: OperationCase[] = [
  {
    name: 'list',
    line: LIST,
    changes: false,
    run: async (site, _id, of) => {
      assert.equal((await site.list(of)).backups.length, 1);
    },
    isDone: () => true,
  },
  {
    name: 'create',
    line: CREATE,
    changes: true,
    run: (site, _id, of, abort) => site.create('made-now', of, site.context(abort)),
    isDone: ({ server }) =>
      server.backups.filter(({ id, status }) => id.startsWith('made') && status === 'STATUS_READY')
        .length === 1,
  },
  {
    name: 'restore',
    line: RESTORE,
    changes: true,
    run: (site, id, of, abort) => site.restore(id, of, site.context(abort)),
    isDone: ({ server }, id) =>
      JSON.stringify(server.backups.find((one) => one.id === id)?.restores).includes(
        'STATUS_READY',
      ),
  },
  {
    name: 'delete',
    line: DELETE,
    changes: true,
    run: (site, id, of, abort) => site.delete(id, of, site.context(abort)),
    isDone: ({ server }) => server.backups.length === 0,
  },
];

describe('DC/OS: with faults of the service', function () {
  this.timeout(120_000);
  let site: DcosFixture;
  let id: string;
  let settings: DcosSettings;

  // Generating key pairs is slow, so all tests share one server, which is cleared each time.
  before(async () => {
    site = await DcosFixture.make();
    settings = structuredClone(site.server.settings);
  });
  after(() => site.remove());
  beforeEach(() => {
    id = site.server.addBackup('good-day');
  });
  afterEach(async () => {
    const { server } = site;
    server.injectFault(undefined);
    server.injectBackupFault(undefined);
    server.injectRestoreFault(undefined);
    Object.assign(server.settings, structuredClone(settings));
    assert.deepEqual(server.schemaViolations, []);
    await site.clear();
  });

  const count = (line: RegExp) => site.requestsMatching(line).length;
  /** Runs the operation, and returns how often its request was sent. */
  const times = async ({ line, run }: OperationCase, of?: ResolvedCluster) => {
    const before = count(line);
    await run(site, id, of);
    return count(line) - before;
  };

  for (const deed of operationCases) {
    describe(deed.name, () => {
      const { line, changes, run, isDone } = deed;

      it('logs in again if the token expires', async () => {
        await site.list();
        const logins = count(LOGIN);
        site.server.injectFault({ kind: 'tokensRunOut' }, { line, times: 1 });
        const asked = await times(deed);
        // Refused once, and done once.
        if (changes) assert.equal(asked, 2);
        assert.ok(isDone(site, id));
        assert.equal(count(LOGIN), logins + 1);
      });

      it('waits for Retry-After, and fails if the wait is too long', async () => {
        const { server } = site;
        server.injectFault({ kind: 'limited', retryAfter: 1 }, { line, times: 1 });
        const began = Date.now();
        const asked = await times(deed);
        assert.ok(Date.now() - began >= 1000);
        if (changes) assert.equal(asked, 2);
        assert.ok(isDone(site, id));
        await site.clear();
        id = server.addBackup('good-day');
        server.injectFault({ kind: 'limited', retryAfter: 3600 }, { line });
        const error = await expectError(run(site, id), 'dcos.limited');
        assert.match(error.message, /wait 3600 seconds/);
        assert.equal(server.backups.length, 1);
      });

      it('accepts a slow response', async () => {
        site.server.injectFault({ kind: 'slow', milliseconds: 300 }, { line });
        await run(site, id);
        assert.ok(isDone(site, id));
      });

      it('reports an HTML page as an invalid response, without showing its content', async () => {
        site.server.injectFault({ kind: 'html', status: 200 }, { line });
        const found = await run(site, id, await site.withTimeouts({ silence: 2 })).then(
          () => undefined,
          (reason: unknown) => reason as Error & { code: string },
        );
        assert.ok(found !== undefined, 'it went well');
        const codes = { list: 'notDcos', create: 'notDcos', restore: 'restoreUnconfirmed' };
        assert.equal(
          found.code,
          `dcos.${{ ...codes, delete: 'removeUnconfirmed' }[deed.name] ?? ''}`,
        );
        assert.match(found.message, /a page of HTML/);
        assert.ok(!found.message.includes('<'));
        if (changes) assert.equal(count(line), 1);
      });

      it('names the denied user and the required permission', async () => {
        const { viewer } = site.server;
        const fields = { user: viewer.user, password: { secret: 'password' } };
        const of = await site.cluster(fields, { password: viewer.password });
        const error = await expectError(run(site, id, of), 'dcos.denied');
        assert.match(error.message, /"viewer".*status 403/);
        assert.match(error.next, /dcos:adminrouter:ops:system-backup.*full/);
      });

      if (!changes) return;

      it('is not repeated if the response is lost, and its result is found', async () => {
        site.server.injectFault({ kind: 'cut', when: 'after' }, { line, times: 1 });
        assert.equal(await times(deed), 1);
        assert.ok(isDone(site, id));
        await site.clear();
        id = site.server.addBackup('good-day');
        site.server.injectFault({ kind: 'cut', when: 'inBody' }, { line, times: 1 });
        assert.equal(await times(deed), 1);
        assert.ok(isDone(site, id));
      });

      it('is not repeated if the request never arrived, and fails', async () => {
        site.server.injectFault({ kind: 'cut', when: 'before' }, { line });
        const before = count(line);
        const codes = { create: 'http.reset', restore: 'dcos.restoreUnconfirmed' };
        await expectError(
          run(site, id),
          { ...codes, delete: 'dcos.removeUnconfirmed' }[deed.name] ?? '',
        );
        assert.equal(count(line), before + 1);
        assert.equal(site.server.backups.length, 1);
        assert.deepEqual(site.server.backups[0]?.restores, undefined);
      });

      it('reports the message of the service when it fails or refuses', async () => {
        const { server } = site;
        const body = '{"errors":["the leader of Marathon is unknown","try later"]}';
        server.injectFault({ kind: 'answer', status: 500, body }, { line });
        const failed = await run(site, id).then(
          () => assert.fail('it went well'),
          (reason: unknown) => reason as Error,
        );
        assert.match(failed.message, /the leader of Marathon is unknown; try later/);
        assert.equal(count(line), 1);
        server.injectFault(undefined);
        server.injectFault({ kind: 'answer', status: 400, body }, { line });
        const error = await expectError(run(site, id), 'dcos.refused');
        assert.match(error.message, /the leader of Marathon is unknown; try later/);
      });
    });
  }

  it('list: retries temporary failures, and reports permanent ones', async () => {
    const { server } = site;
    server.injectFault({ kind: 'html', status: 503 }, { line: LIST, times: 2 });
    assert.equal((await site.list()).backups.length, 1);
    server.injectFault({ kind: 'cut', when: 'before' }, { line: LIST, times: 1 });
    assert.equal((await site.list()).backups.length, 1);
    server.injectFault(
      { kind: 'answer', status: 500, body: '{"errors":["no disk"]}' },
      { line: LIST },
    );
    assert.match((await expectError(site.list(), 'dcos.failed')).message, /no disk/);
    server.injectFault(undefined);
    server.injectFault({ kind: 'answer', status: 200, body: '{"a":1}' }, { line: LIST });
    assert.match(
      (await expectError(site.list(), 'dcos.notDcos')).message,
      /JSON in an unknown format/,
    );
    server.injectFault(undefined);
    server.injectFault({ kind: 'slow', milliseconds: 20_000 }, { line: LIST });
    await expectError(site.list(await site.withTimeouts({ headers: 0.5 })), 'http.timeout');
  });

  for (const [name, begin, line] of [
    ['create', () => site.create('made-now'), CREATE],
    ['restore', () => site.restore(id), RESTORE],
  ] as const) {
    it(`${name}: continues despite a Marathon restart, lost connections, errors and a new login`, async () => {
      const { server } = site;
      server.settings.away = { requests: 7, milliseconds: 0, service: true };
      server.settings.backup = server.settings.restore = { looks: 6, milliseconds: 0 };
      // Injects each fault in turn into the requests that follow the start.
      let after = 1;
      for (const fault of [
        { kind: 'cut', when: 'before' },
        { kind: 'html', status: 200 },
        { kind: 'answer', status: 500, body: '{"errors":["out of order"]}' },
        { kind: 'tokensRunOut' },
        { kind: 'cut', when: 'inBody' },
      ] as const) {
        server.injectFault(fault, { line: POLL, times: 1, after: after++ });
      }
      await begin();
      assert.equal(count(line), 1);
      assert.ok(
        site.reported.some((phase) => phase.startsWith('Waiting for DC/OS to respond again')),
      );
      assert.ok(server.backups.every(({ status }) => status === 'STATUS_READY'));
    });
  }

  it('warns of an outage only if it lasts longer than a restart of Marathon', async () => {
    const warnings: string[] = [];
    const context = site.context();
    context.log.warn = (line) => void warnings.push(line);
    site.server.settings.away = { requests: 4, milliseconds: 0, service: true };
    await site.create('made-now', undefined, context);
    await site.restore(id, undefined, context);
    assert.ok(site.reported.some((line) => line.startsWith('Waiting for DC/OS to respond again')));
    assert.deepEqual([...warnings], []);
    site.server.settings.away = { requests: 0, milliseconds: 0, service: true };
    site.server.injectFault({ kind: 'html', status: 502 }, { line: POLL });
    const hasty = await site.withTimeouts({ silence: 3 });
    await expectError(site.create('unheard-of', hasty, context), 'dcos.silent');
    assert.match(warnings.join(), /status 50\d/);
  });

  it('create: does not mistake an older backup with the same label for the new one', async () => {
    const { server } = site;
    const older = server.addBackup('made-now');
    server.injectFault({ kind: 'cut', when: 'before' }, { line: CREATE, times: 1 });
    await expectError(site.create('made-now'), 'http.reset');
    server.injectFault({ kind: 'cut', when: 'after' }, { line: CREATE, times: 1 });
    assert.notEqual((await site.create('made-now')).id, older);
  });

  it('stops waiting if the status never changes, and names that status', async () => {
    const of = await site.withTimeouts({ silence: 1 });
    site.server.injectBackupFault({ kind: 'stuck' });
    const made = await expectError(site.create('stuck-one', of), 'dcos.silent');
    assert.match(made.message, /for 1 second\. Last status: STATUS_BACKING_UP/);
    await site.clear();
    id = site.server.addBackup('good-day');
    site.server.injectRestoreFault({ kind: 'stuck' });
    const restored = await expectError(site.restore(id, of), 'dcos.silent');
    assert.match(restored.message, /the restore of good-day.*restore STATUS_RESTORING/);
    // The platform is still busy, so no other backup starts.
    await expectError(site.create('another', of), 'dcos.busy');
  });

  it('stops waiting if DC/OS no longer responds', async () => {
    site.server.injectFault({ kind: 'html', status: 502 }, { line: POLL });
    const of = await site.withTimeouts({ silence: 2 });
    const error = await expectError(site.create('unheard-of', of), 'dcos.silent');
    assert.match(error.message, /No response about the backup unheard-of.*status 502/);
  });

  it('fails if a backup disappears, but tolerates masters that respond in turn', async () => {
    const two = await DcosFixture.make({ masters: 2, backup: { looks: 3, milliseconds: 0 } });
    try {
      two.server.injectBackupFault({ kind: 'stuck' });
      const running = two.create('stuck-one');
      running.catch(() => undefined);
      await two.until('it to be looked at', () => two.requestsMatching(POLL).length > 0);
      two.server.settings.master = 1;
      const error = await expectError(running, 'dcos.vanished');
      assert.match(error.message, /no longer lists it/);
      assert.match(error.next, /single master/);
      two.server.injectBackupFault(undefined);
      await two.clear();
      two.server.settings.master = 'alternating';
      assert.equal((await two.create('by-turns')).state, 'ready');
    } finally {
      await two.remove();
    }
  });

  for (const [name, line, run] of [
    [
      'create',
      CREATE,
      (abort: AbortSignal) => site.create('made-now', undefined, site.context(abort)),
    ],
    ['restore', RESTORE, (abort: AbortSignal) => site.restore(id, undefined, site.context(abort))],
  ] as const) {
    it(`${name}: can be cancelled while it is followed, and says that the service continues`, async () => {
      const { server } = site;
      server.settings.backup = server.settings.restore = { looks: 30, milliseconds: 0 };
      const abort = new AbortController();
      const running = run(abort.signal);
      running.catch(() => undefined);
      await site.until('it to be begun', () => count(line) > 0);
      const looks = count(POLL);
      await site.until('it to be looked at', () => count(POLL) > looks);
      abort.abort();
      const error = await expectError(running, 'core.cancelled');
      assert.match(error.message, /no longer being followed/);
      assert.match(error.next, /List the backups/);
      assert.equal(count(line), 1);
      // Our lock is released, and the service itself reports that it is busy.
      await expectError(site.create('another'), 'dcos.busy');
    });

    it(`${name}: says that it may have started if it is cancelled during the request`, async () => {
      site.server.injectFault({ kind: 'slow', milliseconds: 5000 }, { line });
      const abort = new AbortController();
      const running = run(abort.signal);
      running.catch(() => undefined);
      await site.until('it to be asked for', () => count(line) > 0);
      abort.abort();
      const error = await expectError(running, 'core.cancelled');
      assert.match(error.message, /If it has already started/);
    });
  }
});
