import assert from 'node:assert/strict';
import type { ProjectState, UpsunMock } from '../../mocks/upsun/contract';
import { startUpsunMock } from '../../mocks/upsun/server';
import { recordMembers } from '../../support/bystanders/files';
import { everyPlatformOperation } from '../../support/bystanders/platform';
import { type Recording, textWithout } from '../../support/bystanders/watch';

const RETENTION = 'settings/data_retention';
const OWN_VARIABLES = {
  marks: ['variable/cluster-backup:safety-backups'],
  pinOf: (id: string) => `variable/cluster-backup:pinned-${id}`,
};

function recordProject(state: ProjectState): Recording {
  const recording = recordMembers('settings', state.settings);
  for (const environment of state.environments) {
    const { id } = environment;
    recording[`environment/${id}`] = textWithout(
      environment,
      'updated_at',
      'last_backup_at',
      'last_active_at',
    );
    // The mock has no data, so its restores stand for what they would replace.
    const restores = state.activities.filter(
      ({ type, environments }) => type === 'environment.restore' && environments.includes(id),
    );
    recording[`group/${id}`] = `${restores.length} restores`;
  }
  for (const backup of state.backups) recording[`platform/${backup.id}`] = JSON.stringify(backup);
  for (const variable of state.variables)
    recording[`variable/${variable.name}`] = JSON.stringify(variable);
  return recording;
}

describe('The mock of Upsun beside other environments, backups, settings and projects', () => {
  let server: UpsunMock;
  const scene = everyPlatformOperation(async () => {
    server = await startUpsunMock();
    const { apiAddress, authAddress, apiToken } = server;
    const project = server.project().project.id;
    return {
      entry: { system: 'upsun', token: { env: 'TOKEN' }, project, apiAddress, authAddress },
      env: { TOKEN: apiToken },
      async record() {
        await server.idle();
        const others = JSON.stringify(server.projects.slice(1));
        return { ...recordProject(server.project()), 'other projects': others };
      },
      write: () => undefined,
      stop: () => server.stop(),
    };
  }, OWN_VARIABLES);

  it('leaves nothing of a rehearsal', async () => {
    await scene().watch({}, ['verify', 'prod', '--restore', '--yes']);
  });

  it('changes one limit, and keeps the other settings', async () => {
    const policy = (count: number) => ({
      max_backups: 20,
      default_config: { manual_count: 10, schedule: [{ interval: '1d', count }] },
    });
    server.project().settings.data_retention = { production: policy(7), development: policy(2) };
    const limit = `${RETENTION}/production/default_config/manual_count`;
    const args = 'manage retention set prod --kind production --manual-count 9 --yes'.split(' ');
    const { changed } = await scene().watch({ changes: [limit] }, args);
    assert.deepEqual(changed, [limit]);
  });
});
