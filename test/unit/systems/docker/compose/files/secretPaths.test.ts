import assert from 'node:assert/strict';
import {
  findSecretFiles,
  readProjectFiles,
} from '../../../../../../src/systems/docker/compose/files/readProjectFiles';
import { secretFilesOf } from '../../../../../../src/systems/docker/compose/files/secretPaths';
import { container, engineBackup, engineWith, file } from '../../../../../support/swarm/containers';
import { machineWith } from '../../../../../support/swarm/fileMachine';

describe('the secrets that a safety backup leaves out', () => {
  it('lists those of the restored backup on the target’s node', () => {
    const source = engineBackup([file('secret', 'srv/.env'), file('config', 'srv/a.conf', 'a')]);
    const target = engineWith([], 'other');
    assert.deepEqual(secretFilesOf({ source, target, choices: {} }), ['other/srv/.env']);
  });

  it('finds an env_file that a project got later, so that a restore keeps it', async () => {
    const labels = {
      'com.docker.compose.project': 'shop',
      'com.docker.compose.project.working_dir': '/srv',
      'com.docker.compose.project.config_files': '/srv/compose.yaml',
    };
    const machine = machineWith({
      '/srv/compose.yaml': 'services: { web: { env_file: new.env } }',
      '/srv/new.env': 'A=1',
    });
    const found = await findSecretFiles(machine, [container('web', { labels })]);
    assert.deepEqual(
      found.map(({ name }) => name),
      ['srv/new.env'],
    );
  });

  it('finds the known ones without a container, and says nothing of missing or excluded ones', async () => {
    const { definitions, problems } = await readProjectFiles(
      machineWith({ '/srv/.env': 'A=1', '/srv/key.old': 'old' }),
      [],
      { selected: [], known: ['/srv/.env', '/srv/gone', '/srv/key.old'] },
      new AbortController().signal,
    );
    assert.deepEqual([definitions.map(({ id }) => id), problems], [['secret/node1/srv/.env'], []]);
  });
});
