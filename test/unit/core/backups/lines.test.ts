import assert from 'node:assert/strict';
import { recoverableLines } from '../../../../src/core/backups/lines';
import { sortCopies } from '../../../../src/core/backups/ownLine';
import type { BackupFile } from '../../../../src/core/model/model';
import { backup } from '../../cli/mocks';
import { mockRecords } from '../../../support/mockRecords';

const machineNamed = (name: string, id = '00000000') => ({ name, id });
const [web1, web2, web3] = [machineNamed('web1'), machineNamed('web2'), machineNamed('web3')];
const copy = (vault: string, day: number, machine?: typeof web1, continues?: string[]) =>
  backup({ vault, created: `2026-11-0${day}T10:00:00.000Z`, machine, continues });
const foldersOf = (files: BackupFile[]) =>
  files
    .map(({ manifest }) => manifest.vault)
    .sort()
    .join('');

/** Returns the folders of the own and of the offered copies, as the backup folder X sees them. */
async function seenBy(machine: typeof web1, copies: BackupFile[], continues: string[] = []) {
  const lineage = () => Promise.resolve({ machine, folderIds: ['X'], continues });
  const records = mockRecords({ lineage: { read: lineage } });
  const { own, offered } = await sortCopies({ records }, 'prod', [], copies);
  return [foldersOf(own), foldersOf(offered)];
}

describe('The lines at a location', () => {
  const both = [copy('A', 1, web1), copy('B', 2, web2)];

  it('are all offered to a machine that may be a replacement', async () => {
    assert.deepEqual(await seenBy(web3, both), ['', 'AB']);
  });

  it('follow a machine that has lost its folder, was installed again or was renamed', async () => {
    assert.deepEqual(await seenBy(web1, both), ['A', 'A']);
    assert.deepEqual(await seenBy(machineNamed('web1', '11111111'), both), ['', 'A']);
    assert.deepEqual(await seenBy(web3, [...both, copy('X', 3, web1)]), ['AX', 'AX']);
  });

  it('keep machines with one name apart that run at the same time', async () => {
    const namesake = machineNamed('web1', '11111111');
    assert.deepEqual(await seenBy(namesake, [copy('X', 1, namesake), copy('A', 2, web1)]), [
      'X',
      'X',
    ]);
  });

  it('keep clones apart that differ only in their machine IDs', async () => {
    const copies = [copy('X', 1, web1), copy('X', 2, machineNamed('web1', '11111111'))];
    assert.deepEqual(await seenBy(web1, copies), ['X', 'X']);
    assert.deepEqual(recoverableLines(copies).map(foldersOf), ['X', 'X']);
  });

  it("stay apart if one machine recovers the other's cluster", async () => {
    const copies = [...both, copy('X', 3, web2, ['A web1/00000000'])];
    assert.deepEqual(await seenBy(web2, copies, ['A web1/00000000']), ['AX', 'AX']);
    assert.deepEqual(recoverableLines(copies).map(foldersOf), ['B', 'AX']);
  });

  it("include the recovered folder's time on an earlier host, but not on a clone", async () => {
    const moved = [copy('A', 1, web1), copy('A', 2, web2)];
    const continues = ['A web2/00000000'];
    assert.deepEqual(await seenBy(web3, moved, continues), ['AA', 'AA']);
    assert.deepEqual(await seenBy(web3, [...moved, copy('A', 3, web1)], continues), ['A', 'A']);
  });

  it("keep the copies of earlier versions, except those of another machine's folder", async () => {
    const copies = [copy('A', 1), copy('X', 2), copy('X', 3, web1)];
    assert.deepEqual(recoverableLines(copies).map(foldersOf), ['AXX']);
    assert.deepEqual(await seenBy(web1, [...copies, copy('B', 1), copy('B', 4, web2)]), [
      'AXX',
      'AXX',
    ]);
  });
});
