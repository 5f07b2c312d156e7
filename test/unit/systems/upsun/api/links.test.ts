import assert from 'node:assert/strict';
import {
  encodePath,
  linkToApiPath,
  withoutQuery,
} from '../../../../../src/systems/upsun/api/links';

describe('Upsun: links and paths', () => {
  it('keep the path of a link and drop its host', () => {
    const path = '/projects/p/environments/feature%2Flogin/backup';
    for (const href of [
      `https://api.upsun.com${path}`,
      `https://eu-2.platform.sh/api${path}`,
      `https://evil.example.com${path}`,
      `//evil.example.com${path}`,
      `https://user:secret@evil.example.com:8443/api${path}`,
      path,
    ]) {
      assert.equal(linkToApiPath(href, ''), path, href);
    }
  });

  it('remove the path prefix of the configured address', () => {
    assert.equal(
      linkToApiPath('https://proxy.example.com/upsun/projects/p', '/upsun'),
      '/projects/p',
    );
    assert.equal(linkToApiPath('https://eu.platform.sh/api/projects/p', '/upsun'), '/projects/p');
    assert.equal(linkToApiPath('https://proxy.example.com/upsunny/p', '/upsun'), '/upsunny/p');
  });

  it('keep a query, which can be removed for a log', () => {
    const href = 'https://eu.platform.sh/api/projects/p/activities/a/logs?count=20&start_at=1';
    assert.equal(linkToApiPath(href, ''), '/projects/p/activities/a/logs?count=20&start_at=1');
    assert.equal(withoutQuery(linkToApiPath(href, '')), '/projects/p/activities/a/logs');
  });

  it('encode every ID, because an environment is named after its branch', () => {
    assert.equal(
      encodePath('environments', 'feature/ä ?#%2F'),
      '/environments/feature%2F%C3%A4%20%3F%23%252F',
    );
  });
});
