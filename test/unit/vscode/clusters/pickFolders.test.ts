import assert from 'node:assert/strict';
import { folderRows } from '../../../../src/core/mountedFolders/folderRows';
import type { SurveyedFolder } from '../../../../src/core/ports';
import { decideFolders, type FolderCaller } from '../../../../src/flows/folders/decideFolders';
import { swarmCapabilities } from '../../../../src/systems/docker/swarmCapabilities';
import { pickFolders } from '../../../../src/vscode/clusters/pickFolders';
import { dismiss } from '../../../../src/vscode/ui/dismissal';
import type { PickItem } from '../../../../src/vscode/ui/quickPickItems';
import { cluster } from '../../cli/mocks';

const common = { node: 'a', isFile: false, users: ['web'] };
const media: SurveyedFolder = {
  ...common,
  path: '/mnt/media',
  state: 'undecided',
  reason: 'outside',
  size: { bytes: 10e9, isPartial: true },
};
const listed = {
  config: cluster({ connection: { folders: { exclude: ['/srv/old'] } }, backupFolder: '/b' }),
  folders: swarmCapabilities.folders ?? assert.fail(),
  rows: folderRows([
    { ...common, path: '/srv/data [1]', state: 'included' },
    { ...common, path: '/srv/old', state: 'excluded' },
    media,
    { ...media, node: 'b', size: { bytes: 2e9, isPartial: false } },
  ]),
};

/** Toggles the items with these labels, and types a pattern if it is asked for. */
async function pick(toggled: string[], pattern?: string) {
  let shown: readonly PickItem[] = [];
  let validate: ((text: string) => string | undefined) | undefined;
  const ui: Parameters<typeof pickFolders>[0] = {
    pickMany(items) {
      shown = items;
      return Promise.resolve(
        items.filter(({ label, picked = false }) => picked !== toggled.includes(label)),
      );
    },
    async input({ validateInput }) {
      validate = validateInput;
      return pattern ?? dismiss();
    },
  };
  const caller: FolderCaller = {
    dialog: { canAsk: true, note: (text) => assert.fail(text), nextStep: () => assert.fail() },
    changeConfig: () => Promise.resolve(),
    askFolders: (question) => pickFolders(ui, 'Folders', question),
  };
  const result = await decideFolders(caller, listed.config, listed.folders, listed.rows);
  return { result, shown, validate };
}

describe('The quick pick of folders', () => {
  it('shows undecided folders first and ticked, once for all nodes', async () => {
    const { shown, result } = await pick([]);
    assert.deepEqual(
      [shown[0]?.label, shown[0]?.description, shown.length],
      ['media', '/mnt/media', 4],
    );
    assert.match(shown[0]?.detail ?? '', /^at least 12\.0 GB · undecided .* used by web on a, b$/);
    assert.deepEqual(result.choice, { include: ['/mnt/media'], exclude: [] });
  });

  it('reverses decisions, and adds a pattern', async () => {
    const toggled = ['media', 'data [1]', 'old', 'Exclude by Pattern…'];
    const { result, validate } = await pick(toggled, ' *.log ');
    assert.deepEqual(result, {
      choice: { include: ['/srv/old'], exclude: ['/mnt/media', '/srv/data \\[1\\]', '*.log'] },
      summary: 'New backups of prod include 1 folder, and exclude 2 folders and *.log.',
    });
    assert.match(validate?.('old/') ?? '', /\/srv\/old can't be included/);
  });

  it('chooses nothing if the pattern is cancelled', async () => {
    await assert.rejects(pick(['Exclude by Pattern…']), { code: 'core.cancelled' });
  });
});
