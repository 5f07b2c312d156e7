import assert from 'node:assert/strict';
import { addCopyLocation } from '../../../../src/core/config/edit';
import { parseConfig } from '../../../../src/core/config/parse';
import { systems } from '../../../../src/systems/registry';

function copiesOf(text: string) {
  const options = { systems, defaultBackupFolder: '/backups' };
  const { clusters, problems } = parseConfig(text, '/cluster-backup.jsonc', options);
  assert.deepEqual(problems, []);
  return clusters.map(({ policy }) => policy?.copies);
}

describe('A new location in the configuration', () => {
  const keep = { manualCount: 3 };
  const text = `{
  "copies": [{ "to": "s3://all", "keep": { "manualCount": 3 } }], // for all
  "clusters": {
    "a": {
      "system": "consul" // old servers
    },
    "b": {
      "system": "consul",
      "copies": [
        "s3://own", // paid by the team
      ],
    },
  },
}
`;

  it('keeps the locations that the cluster had from the file, and changes no other cluster', () => {
    const after = addCopyLocation(text, 'a', 'rclone:nas:a');
    assert.deepEqual(copiesOf(after), [
      [{ to: 's3://all', keep }, { to: 'rclone:nas:a' }],
      [{ to: 's3://own' }],
    ]);
    assert.match(after, /\/\/ for all[^]*"consul", \/\/ old servers/);
  });

  it("follows the cluster's own locations and their comments", () => {
    const after = addCopyLocation(text, 'b', 'rclone:nas:b');
    assert.deepEqual(copiesOf(after)[1], [{ to: 's3://own' }, { to: 'rclone:nas:b' }]);
    assert.match(after, /"s3:\/\/own", \/\/ paid by the team\n +"rclone:nas:b"/);
  });
});
