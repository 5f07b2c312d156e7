import assert from 'node:assert/strict';
import { ensureDebianPackage } from '../programs/debian';
import { noLog } from '../programs/log';
import { run } from '../programs/processes';

const EVICT = `find "$1" -type f -exec sync {} +
  find "$1" -type f -exec dd if={} iflag=nocache count=0 status=none ';'`;
const COUNT = 'find "$1" -type f -exec fincore --bytes --noheadings --output RES {} +';

/**
 * Counts how many bytes of the files in each folder any process reads or writes, also in a container. It empties the
 * page cache of these files, and then sees what has come back. So a byte counts once, however often it is read.
 */
export async function countBytesRead(folders: string[], work: () => Promise<unknown>) {
  await ensureDebianPackage('util-linux-extra', 'fincore', noLog);
  const cachedBytes = async (folder: string) => {
    const lines = (await run('sh', ['-c', COUNT, 'sh', folder])).split('\n');
    return lines.reduce((sum, line) => sum + Number(line), 0);
  };
  for (const folder of folders) {
    await run('sh', ['-ec', EVICT, 'sh', folder]);
    assert.ok((await cachedBytes(folder)) < 1 << 20, `${folder} has to be on a disk.`);
  }
  await work();
  return Promise.all(folders.map(cachedBytes));
}
