import assert from 'node:assert/strict';
import { maskText } from '../../../../src/core/masking/mask';
import { readSwarmHead } from '../../../../src/systems/docker/archive/walkArchive';
import { swarmFormat } from '../../../../src/systems/docker/snapshotFormat';
import { Readable } from 'node:stream';
import { contentsOf } from '../../../support/snapshots/reading';
import { swarmArchive } from '../../../support/snapshots/swarm';

const OPTIONS = { type: 'cifs', device: '//me:s3cret@nas/s', o: 'username=me,password=s3cret' };
const value = { Name: 'nas', Driver: 'local', Options: OPTIONS };
const definitions = [{ kind: 'volume' as const, name: 'nas', node: 'node1', value }];
const yaml = 'volumes:\n  nas:\n    driver_opts:\n      o: username=me,password=s3cret\n';

describe('a volume on a share with a password', () => {
  let bytes: Buffer;
  before(async () => {
    bytes = await swarmArchive({ definitions, stacks: { shop: yaml } });
  });

  it('has its options stored unchanged in the backup', async () => {
    const { definitions: read } = await readSwarmHead(Readable.from([bytes]));
    assert.deepEqual(read[0]?.value, value);
  });

  it('is shown with the password masked, unless secrets are requested', async () => {
    const thing = (await contentsOf(bytes, swarmFormat)).find('volume/node1/nas');
    const masked = await thing?.content(false);
    const whole = await thing?.content(true);
    assert.equal(masked?.masked, true);
    assert.equal(thing?.contains(Buffer.from('s3cret'), false), false);
    const { Options } = JSON.parse(masked.bytes.toString()) as { Options: typeof OPTIONS };
    const device = '//me:********@nas/s';
    const o = 'username=me,password=********';
    assert.deepEqual(Options, { device, o, type: 'cifs' });
    assert.equal(whole?.bytes.toString().split('s3cret').length, 3);
  });

  it('has the password masked in every document format', async () => {
    const checker = swarmFormat.checker({ kind: { id: 'swarm', title: '' } });
    await checker.push(bytes);
    const texts = swarmFormat.texts?.(checker);
    assert.ok(texts);
    for (const as of ['json', 'portable'] as const) {
      const shown = maskText(texts.text('volume/node1/nas', as) ?? '');
      assert.match(shown, /password=\*{8}"/);
      assert.doesNotMatch(shown, /s3cret/);
    }
    assert.equal(maskText(texts.text('shop', 'compose') ?? ''), yaml.replace('s3cret', '********'));
  });
});
