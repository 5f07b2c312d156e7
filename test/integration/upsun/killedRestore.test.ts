import { textAt } from '../../../src/systems/shared/jsonValues';
import { startUpsunMock } from '../../mocks/upsun/server';
import { startStepProxy } from '../../support/killedRestores/stepProxy';
import type { State, Subject } from '../../support/killedRestores/subject';
import { killedRestores } from '../../support/killedRestores/suite';

async function start(): Promise<Subject> {
  const server = await startUpsunMock({ step: 1, logMissing: 0, logUnsealed: 0 });
  const proxy = await startStepProxy(server.apiAddress);
  const { authAddress, apiToken } = server;
  const { project, activities } = server.project();

  let data: Partial<State> = {};
  const saved = new Map<string | undefined, Partial<State>>();
  let replayed = activities.length;
  /** The mock has no data, so its successful activities say what an environment would contain. */
  async function currentData(): Promise<Partial<State>> {
    await server.idle();
    for (const { type, result, payload } of activities.slice(replayed)) {
      if (result !== 'success') continue;
      const backup = textAt(payload, 'backup_name');
      if (type === 'environment.backup') saved.set(backup, { ...data });
      if (type === 'environment.restore') data = { ...saved.get(backup) };
    }
    replayed = activities.length;
    return data;
  }

  return {
    entry: {
      system: 'upsun',
      token: { env: 'TOKEN' },
      project: project.id,
      apiAddress: proxy.address,
      authAddress,
    },
    env: { TOKEN: apiToken },
    proxy,
    read: async (name) => (await currentData())[name],
    write: async (name, value) => ((await currentData())[name] = value),
    remove: async (name) => ((await currentData())[name] = undefined),
    settle: () => server.idle(),
    failRestores: (fails) =>
      server.faults.activities(fails ? { kind: 'fails' } : undefined, {
        type: 'environment.restore',
      }),
    stop: () => server.stop(),
  };
}

describe('A restore on the mock of Upsun', () => {
  killedRestores(start, {
    replaces: 'onPlatform',
    saves: /^POST .*\/backups?$/,
    writes: /^POST .*\/restore$/,
  });
});
