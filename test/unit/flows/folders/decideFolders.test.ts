import assert from 'node:assert/strict';
import { folderRows } from '../../../../src/core/mountedFolders/folderRows';
import { decideFolders, type FolderCaller } from '../../../../src/flows/folders/decideFolders';
import { swarmCapabilities } from '../../../../src/systems/docker/swarmCapabilities';
import { cluster } from '../../cli/mocks';
import { scriptedDialog } from '../scriptedDialog';

const common = { node: 'a', isFile: false, users: ['web'] };
const rows = folderRows([
  { ...common, path: '/mnt/films', state: 'undecided' },
  { ...common, path: '/mnt/photos', state: 'undecided' },
  { ...common, path: '/srv/data', state: 'included' },
  { ...common, path: '/srv/old', state: 'excluded' },
]);

/** Without a way to ask, it is a script. */
async function decide(askFolders?: FolderCaller['askFolders']) {
  const { dialog, shown } = scriptedDialog(askFolders && []);
  const written: unknown[] = [];
  const caller: FolderCaller = {
    dialog: { ...dialog, nextStep: ({ next }) => next },
    askFolders: askFolders ?? (() => assert.fail()),
    async changeConfig(_file, change) {
      written.push(JSON.parse(await change('{ "clusters": { "prod": {} } }')));
    },
  };
  await decideFolders(caller, cluster(), swarmCapabilities.folders ?? assert.fail(), rows);
  return { shown, written };
}

describe('Deciding about mounted folders', () => {
  it('proposes all that are not excluded, and stores only what changes', async () => {
    const { shown, written } = await decide(async (question) => ({
      wanted: question.rows.filter(({ isProposed }) => isProposed),
      unwanted: question.rows.filter(({ isProposed }) => !isProposed),
    }));
    const folders = { include: ['/mnt/films', '/mnt/photos'] };
    assert.deepEqual(written, [{ clusters: { prod: { folders } } }]);
    assert.deepEqual(shown, []);
  });

  it('warns of a folder that is left for later', async () => {
    const { shown, written } = await decide(async () => ({
      wanted: [],
      unwanted: rows.slice(0, 1),
    }));
    assert.deepEqual(written, [{ clusters: { prod: { folders: { exclude: ['/mnt/films'] } } } }]);
    assert.match(shown.join(), /^warning: Backups of "prod" lack 1 folder that/);
  });

  it('changes nothing in a script, and names the command', async () => {
    const { shown, written } = await decide();
    assert.deepEqual(written, []);
    assert.deepEqual(shown, [
      'warning: Backups of "prod" lack 2 folders that you have not decided on. Run "cluster-backup manage folders prod" in a terminal, or with --include PATH or --exclude PATTERN.',
    ]);
  });
});
