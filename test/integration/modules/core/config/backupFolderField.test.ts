import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import Ajv from 'ajv';
import { setBackupFolder } from '../../../../../src/core/config/edit';
import { fieldOffset, readPolicy } from '../../../../../src/core/config/editPolicy';
import { parseConfig } from '../../../../../src/core/config/parse';
import { configJsonSchema } from '../../../../../src/core/config/schema';
import { systems } from '../../../../../src/systems/registry';

const textOf = (file: object, entry: object = {}) =>
  JSON.stringify({ ...file, clusters: { prod: { system: 'consul', ...entry } } });
const parse = (text: string) =>
  parseConfig(text, resolve('/etc/backup/cluster-backup.jsonc'), {
    systems,
    defaultBackupFolder: '/d',
  });

describe('the backup folder in a configuration', () => {
  for (const [field, other] of [
    ['backupFolder', 'vault'],
    ['vault', 'backupFolder'],
  ] as const) {
    it(`is set by "${field}" without a warning, also in the editor’s schema`, () => {
      const text = textOf({ [field]: './all' });
      const { clusters, problems, warnings } = parse(text);
      assert.deepEqual([problems, warnings], [[], []]);
      assert.equal(clusters[0]?.backupFolder, resolve('/etc/backup/all'));
      const schema = configJsonSchema(systems);
      assert.ok(
        new Ajv({ strict: false, validateFormats: false }).validate(
          JSON.parse(schema) as object,
          JSON.parse(text),
        ),
      );
      assert.doesNotMatch(schema, /deprecat/i);
    });

    it(`is taken from a cluster’s "${field}" before the file’s "${other}"`, () => {
      const text = textOf({ [other]: './all' }, { [field]: './own' });
      const [prod] = parse(text).clusters;
      assert.equal(prod?.backupFolder, resolve('/etc/backup/own'));
      assert.ok(!(field in prod.connection));
      assert.equal(readPolicy(text, 'prod').backupFolder, 'cluster');
      const offset = fieldOffset(text, 'prod', 'backupFolder');
      assert.ok(text.startsWith(`"${field}":"./own"`, offset));
    });
  }

  it('is refused if the two names give different folders', () => {
    const both = { backupFolder: './new', vault: './old' };
    for (const text of [textOf(both), textOf({}, both)]) {
      const { clusters, problems } = parse(text);
      assert.deepEqual(clusters, []);
      assert.match(problems[0]?.message ?? '', /"vault".*"backupFolder".*Keep only/);
    }
    assert.deepEqual(parse(textOf({ backupFolder: './a', vault: './a' })).problems, []);
  });

  it('is changed under the name that it has, and added as "backupFolder"', () => {
    const changed = (entry: object): unknown =>
      JSON.parse(setBackupFolder(textOf({ vault: './all' }, entry), 'prod', './b'));
    const expected = (entry: object): unknown => JSON.parse(textOf({ vault: './all' }, entry));
    assert.deepEqual(changed({}), expected({ backupFolder: './b' }));
    assert.deepEqual(changed({ vault: './a' }), expected({ vault: './b' }));
  });
});
