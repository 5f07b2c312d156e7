import assert from 'node:assert/strict';
import type { MachineFiles } from '../../../../../../src/systems/docker/compose/files/machineFiles';
import {
  findSecretFiles,
  readProjectFiles,
  type FileMachine,
} from '../../../../../../src/systems/docker/compose/files/readProjectFiles';
import { secretFilesOf } from '../../../../../../src/systems/docker/compose/files/secretPaths';
import { container, engineBackup, engineWith, file } from '../../../../../support/swarm/containers';

function machineWith(texts: Record<string, string>): FileMachine {
  const read: MachineFiles['read'] = (path) => {
    const text = texts[path];
    if (text === undefined) return Promise.resolve({ state: 'missing' });
    const header = { Mode: 0o600, UID: 0, GID: 0 };
    return Promise.resolve({
      state: 'read',
      header,
      modified: new Date(0),
      bytes: Buffer.from(text),
    });
  };
  const paths = {
    realPath: (path: string) => Promise.resolve(path),
    parents: () => Promise.resolve([]),
  };
  const own = { dockerData: undefined, backupFolder: undefined };
  const machine = { node: 'node1', files: { read, paths }, own, exclude: ['*.old'] };
  return { ...machine, withValues: false } as unknown as FileMachine;
}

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
