import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { greetingName, sendMail } from '../../../../../src/runtime/hooks/mail';
import { makeAuthority } from '../../../../programs/authority';
import { temporaryFolder } from '../../../../programs/folders';
import { noLog } from '../../../../programs/log';
import { MAIL_PASSWORD, type MailServer, startMailServer } from '../../../../programs/mailServer';
import { requireUnixFeature } from '../../../../support/platform';
import { event } from '../../../../unit/runtime/unattended/fixtures';

/** It reaches the test's server, but `isLoopback` takes it for another machine. */
const REMOTE = '0.0.0.0';

describe('a mail with a login', function () {
  this.timeout(60_000);
  let smtp: MailServer;
  afterEach(() => smtp.stop());

  function send(origin: string, { password = MAIL_PASSWORD, timeoutMs = 30_000 } = {}) {
    if (origin.endsWith(REMOTE)) requireUnixFeature('A short IP address');
    const mail = { mail: 'ops@example.com', server: `${origin}:${smtp.port}`, user: 'backup' };
    return sendMail(mail, event(), { password, timeoutMs }, new AbortController().signal);
  }

  it('is sent without TLS only on loopback', async () => {
    smtp = await startMailServer();
    await assert.rejects(send(`smtp://${REMOTE}`), { next: /never sent without TLS/ });
    assert.equal(smtp.logins, 0);
    await send('smtp://127.0.0.1');
    assert.deepEqual([smtp.logins, smtp.mails.length], [1, 1]);
  });

  it('reports a refused login without the password', async () => {
    smtp = await startMailServer();
    const sending = send('smtp://127.0.0.1', { password: 'mistyped' });
    await assert.rejects(sending, {
      code: 'agent.mailFailed',
      message: /535 Wrong password: •••\.$/,
    });
  });

  it('shows the reason of Microsoft 365 and a way out, without the encoded login', async () => {
    const login = Buffer.from(`\0backup\0${MAIL_PASSWORD}`).toString('base64');
    const reply = `5.7.139 Authentication unsuccessful ${login} ${login.slice(0, 20)}`;
    smtp = await startMailServer({ onAuth: (_login, _session, done) => done(new Error(reply)) });
    await assert.rejects(send('smtp://127.0.0.1'), {
      message: /5\.7\.139 Authentication unsuccessful [•= ]+\.$/,
      next: /MX host/,
    });
  });

  it('greets with a full name', async () => {
    let greeting = '';
    smtp = await startMailServer({
      onMailFrom(_address, session, done) {
        greeting = session.hostNameAppearsAs;
        done();
      },
    });
    await send('smtp://127.0.0.1');
    assert.match(greeting, /^[\w-]+\./);
    assert.deepEqual(
      ['web_1', 'web1.example.org', 'localhost.localdomain'].map((host) =>
        greetingName(host, 'ops@example.com'),
      ),
      ['web-1.example.com', 'web1.example.org', 'cluster-backup.example.com'],
    );
  });

  it('ends if the server does not respond', async () => {
    smtp = await startMailServer({ onConnect: () => undefined });
    await assert.rejects(send('smtp://127.0.0.1', { timeoutMs: 200 }), /no response within/);
  });

  for (const scheme of ['smtp', 'smtps']) {
    it(`needs a trusted certificate with ${scheme}://`, async () => {
      requireUnixFeature('openssl');
      const folder = await temporaryFolder('mail');
      const authority = await makeAuthority(folder.path, [`IP:${REMOTE}`], noLog);
      const { certFile, keyFile } = await authority.issue('mail');
      const [cert, key] = [await readFile(certFile), await readFile(keyFile)];
      smtp = await startMailServer({ cert, key, secure: scheme === 'smtps' });
      const trusted = process.env['SSL_CERT_FILE'];
      try {
        await assert.rejects(send(`${scheme}://${REMOTE}`), { next: /caFile/ });
        assert.equal(smtp.logins, 0);
        process.env['SSL_CERT_FILE'] = authority.caFile;
        await send(`${scheme}://${REMOTE}`);
        assert.equal(smtp.mails.length, 1);
      } finally {
        if (trusted === undefined) delete process.env['SSL_CERT_FILE'];
        else process.env['SSL_CERT_FILE'] = trusted;
        await folder.remove();
      }
    });
  }
});
