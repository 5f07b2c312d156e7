import { fitDialog } from '../ui/messages/dialog';
import { messageFrom } from '../ui/messages/message';
import type { Ui } from '../ui/ui';

/** @param kind the value of SSH_ASKPASS_PROMPT: `none` only informs, for example that a key must be touched */
export async function askSshQuestion(
  ui: Ui,
  server: string,
  kind: string,
  question: string,
): Promise<string> {
  if (kind === 'none') {
    void ui.info(messageFrom(question));
    return '';
  }
  if (kind !== 'confirm' && !question.includes('(yes/no'))
    return ui.input({ title: `Log in to ${server}`, prompt: question, password: true });
  // The host may be one that leads to the server.
  const [, host, fingerprint] =
    /^The authenticity of host '([^ ']+)[^]*?(SHA256:[\w+/]+)/.exec(question) ?? [];
  const dialog =
    host === undefined
      ? fitDialog(`Continue to log in to ${server}?`, [question])
      : fitDialog(
          `Trust the host key of ${host}?`,
          [fingerprint, 'Connect only if that is the fingerprint of its key.'],
          [question],
        );
  await ui.confirm({ ...dialog, accept: 'Connect' });
  return 'yes';
}
