import assert from 'node:assert/strict';
import { blankSecrets, rcloneAccess } from '../../../../src/runtime/storage/copyRemotes';

describe('Remotes of rclone on the recovery sheet', () => {
  it('have every secret blanked, and keep the settings that locate the storage', () => {
    const secrets = {
      sas_url: 'https://a.example.com/c?sig=abc',
      key: 'abc',
      pass: 'abc',
      secret_access_key: 'abc',
      sse_customer_key: 'abc',
      access_grant: 'abc',
      connection_string: 'AccountKey=abc',
      headers: 'Cookie,abc',
      token: '{"access_token":"abc"}',
      url: 'https://me:abc@dav.example.com',
      remote: ':sftp,host=nas,pass=abc:backups',
    };
    const others = {
      type: 'sftp',
      host: 'nas.example.com',
      access_key_id: 'AKIA',
      key_file: '/home/me/.ssh/id_ed25519',
      key_use_agent: 'true',
      token_url: 'https://login.example.com/token',
      endpoint: 'https://s3.example.com',
    };
    assert.deepEqual(blankSecrets({ ...secrets, ...others, password2: '' }), {
      ...Object.fromEntries(Object.keys(secrets).map((key) => [key, ''])),
      ...others,
    });
  });

  it('include those underneath and those in variables, and no others', () => {
    const config = {
      both: { type: 'union', upstreams: 'nas:a box:b:ro' },
      nas: { type: 'sftp' },
      nas_old: { type: 'sftp' },
    };
    const env = {
      RCLONE_CONFIG_NAS_PASS: 'abc',
      RCLONE_CONFIG_NAS_OLD_HOST: 'old',
      RCLONE_CONFIG_BOX_TYPE: 'local',
      RCLONE_CA_CERT: '/ca.pem',
      https_proxy: 'http://me:abc@proxy:3128',
    };
    assert.deepEqual(rcloneAccess('both:x', config, env), {
      remotes: [
        { name: 'nas', settings: { type: 'sftp', pass: '' } },
        { name: 'box', settings: { type: 'local' } },
        { name: 'both', settings: config.both },
      ],
      caFiles: ['/ca.pem'],
      proxy: 'http://…@proxy:3128',
    });
    assert.throws(() => rcloneAccess('both:x', config, {}), /rclone has no remote "box"/);
  });
});
