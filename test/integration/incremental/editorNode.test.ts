import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { ensureCodeServer } from '../../programs/editor/codeServer';
import { CLI, CliWorkspace } from '../cli/support/cliWorkspace';
import { PASSPHRASE } from '../swarm/support/swarmFixture';
import { IncrementalSite } from './support/incrementalSite';

describe('The command line on the editor’s Node.js', () => {
  let site: IncrementalSite;
  before(async () => (site = await IncrementalSite.make()));
  after(() => site.remove());

  for (const incremental of [false, true]) {
    it(`restores a lost volume from an encrypted backup ${incremental ? 'that is incremental' : 'in one file'}`, async () => {
      const { node } = await ensureCodeServer();
      const at = new CliWorkspace(site.fixture.folder, { KEY: PASSPHRASE });
      const run = async (...args: string[]) => {
        const { stderr } = await promisify(execFile)(node, [CLI, ...args], {
          env: at.environment(),
        });
        assert.doesNotMatch(stderr, /\(node:\d+\)/, 'Node.js has printed a warning');
      };
      const encryption = { passphrase: { env: 'KEY' } };
      await at.configure({
        prod: { system: 'docker', host: site.engine.host, encryption, incremental },
      });
      const original = await site.inVolume(
        'data',
        'head -c 3M /dev/urandom > file; sha256sum file',
      );

      await run('backup', 'prod');
      await site.engine.docker('volume', 'rm', 'data');
      await run('restore', 'prod', '--to', 'prod', '--yes');

      assert.equal(await site.inVolume('data', 'sha256sum file'), original);
    });
  }
});
