import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { decodeText, encodeText } from '../../../src/core/util/textEncoding';
import { serverListFile } from '../../../src/host/environment/userFolders';
import {
  addServer,
  readServerList,
  readServers,
  removeServer,
} from '../../../src/servers/serverList';
import { temporaryFolder } from '../../programs/folders';
import { configErrors } from '../../../src/core/config/configErrors';

const web = { name: 'web', address: 'ssh://web' };
const mail = { name: 'mail', address: 'ssh://mail' };
const ROW = JSON.stringify(web);

describe('the list of servers', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let folders: { configFile: string; state: string };
  let file: string;
  before(async () => {
    folder = await temporaryFolder('server-list');
    folders = { configFile: join(folder.path, 'cluster-backup.jsonc'), state: folder.path };
    file = serverListFile(folders);
  });
  after(() => folder.remove());

  it('stays plain JSON, which earlier releases read', async () => {
    await writeFile(file, '[]');
    await addServer(folders, web);
    await addServer(folders, mail);
    await removeServer(folders, mail);
    assert.deepEqual(JSON.parse(await readFile(file, 'utf8')), [web]);
    await removeServer(folders, web);
    assert.deepEqual(JSON.parse(await readFile(file, 'utf8')), []);
  });

  it('keeps its comments and encoding when servers are added and removed', async () => {
    for (const text of [
      `[\n  // Shop\n  ${ROW},\n]`,
      `[${ROW}\r\n// Shop\r\n]`,
      `/* Shop */[${ROW},]`,
      `[\r// Shop\r${ROW}\r]`,
    ]) {
      for (const [first, second] of [
        [web, mail],
        [mail, web],
      ] as const) {
        await writeFile(file, encodeText({ text, mark: 'utf-16le' }));
        await addServer(folders, mail);
        await removeServer(folders, first);
        assert.deepEqual(await readServers(folders), [second]);
        await removeServer(folders, second);
        await addServer(folders, first);
        assert.deepEqual(await readServers(folders), [first]);
        const after = decodeText(await readFile(file), file, configErrors.unreadable);
        assert.match(after.text, /Shop/);
        assert.equal(after.mark, 'utf-16le');
      }
    }
  });

  it('names the line and the cause of a mistake, keeps the other servers, and is not changed', async () => {
    for (const [text, message] of [
      [`[${ROW},\n{"name": "mail"}]`, /servers\.json:2: .*"address"/],
      [`[${ROW},\r\r"mail"]`, /servers\.json:3: Write a server as/],
      [`[${ROW}\r\n`, /servers\.json:2: .*"]" is missing/],
    ] as const) {
      await writeFile(file, text);
      assert.deepEqual((await readServerList(folders)).servers, [web]);
      await assert.rejects(addServer(folders, mail), { message });
      assert.equal(await readFile(file, 'utf8'), text);
    }
  });
});
