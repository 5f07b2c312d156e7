import assert from 'node:assert/strict';
import { blankSecrets } from '../../../src/app/copyRemotes';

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
    assert.deepEqual(blankSecrets({ ...secrets, ...others }), {
      ...Object.fromEntries(Object.keys(secrets).map((key) => [key, ''])),
      ...others,
    });
  });
});
