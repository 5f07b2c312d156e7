import { startDcosMock } from '../../mocks/dcos/server';
import { waitFor } from '../../programs/wait';
import { startStepProxy } from '../../support/killedRestores/stepProxy';
import type { Name, Subject } from '../../support/killedRestores/subject';
import { killedRestores } from '../../support/killedRestores/suite';

async function start(): Promise<Subject> {
  const once = { looks: 0, milliseconds: 0 };
  const server = await startDcosMock({ backup: once, restore: once, groups: { id: '/' } });
  const proxy = await startStepProxy(server.address);
  const { user, password } = server.admin;
  const headers = { authorization: `token=${await server.token(user)}` };
  const appsWithout = (name: Name) => server.groups.apps?.filter(({ id }) => id !== `/${name}`);
  return {
    entry: { system: 'dcos', address: proxy.address, user, password: { env: 'PASSWORD' } },
    env: { PASSWORD: password },
    proxy,
    read(name) {
      const command = server.groups.apps?.find(({ id }) => id === `/${name}`)?.['cmd'];
      return Promise.resolve(typeof command === 'string' ? command : undefined);
    },
    write(name, cmd) {
      server.groups = { id: '/', apps: [...(appsWithout(name) ?? []), { id: `/${name}`, cmd }] };
      return Promise.resolve();
    },
    remove(name) {
      server.groups = { id: '/', apps: appsWithout(name) ?? [] };
      return Promise.resolve();
    },
    // The mock goes on only when it is asked.
    settle: () =>
      waitFor(
        'DC/OS to end its work',
        async () => {
          const list = await fetch(`${server.address}/system/v1/backup/v1/list`, { headers });
          return !/STATUS_(BACKING_UP|RESTORING)/.test(await list.text()) || undefined;
        },
        { timeoutMs: 30_000 },
      ),
    failRestores: (fails) =>
      server.injectRestoreFault(fails ? { kind: 'fails', reason: 'no leader' } : undefined),
    stop: () => server.close(),
  };
}

describe('A restore on the mock of DC/OS', () => {
  killedRestores(start, {
    replaces: 'onPlatform',
    saves: /^POST .*\/create/,
    writes: /^POST .*\/restore/,
  });
});
