import assert from 'node:assert/strict';
import { proxyVariablesFor } from '../../../../src/host/network/editorProxy';
import { GO_PROXY_RULES, proxyFor } from '../../../../src/host/network/proxy';
import { httpErrors } from '../../../../src/systems/shared/http/httpErrors';
import type { Environment } from '../../../../src/core/util/environment';

function proxyHost(
  host: string,
  settings: { proxy?: string; noProxy?: string[] },
  env: Environment,
) {
  const variables = proxyVariablesFor({ proxy: '', noProxy: [], ...settings }, env);
  return proxyFor(new URL(`https://${host}`), variables, GO_PROXY_RULES, httpErrors.badProxy)?.url
    .host;
}

describe("The editor's proxy settings", () => {
  const env = { https_proxy: 'shell:1', no_proxy: 'shell.test' };

  it('come before the environment', () => {
    assert.equal(proxyHost('a.test', { proxy: 'http://editor:2' }, env), 'editor:2');
    assert.equal(proxyHost('a.test', {}, env), 'shell:1');
  });

  it('add to the exceptions of the environment', () => {
    const settings = { proxy: 'http://editor:2', noProxy: ['.editor.test'] };
    for (const host of ['shell.test', 'editor.test', 'a.editor.test'])
      assert.equal(proxyHost(host, settings, env), undefined, host);
  });
});
