/** Masks known secrets, also URL-encoded and JSON-escaped, before a text reaches a log or a message. */
export function redact(text: string, secrets: Iterable<string>): string {
  let result = text;
  for (const secret of secrets) {
    // A very short "secret" would blank out ordinary words.
    if (secret.length < 4) continue;
    for (const form of [secret, encodeURIComponent(secret), JSON.stringify(secret).slice(1, -1)]) {
      result = result.replaceAll(form, '•••');
    }
  }
  return result;
}

/** Stands for a secret in a value that is shown. */
export const MASK = '********';
/**
 * `password=…` among the options of a mount (mount.cifs(8)): up to the next option, or the end of the value in JSON or YAML.
 * Two commas in a row belong to the password.
 */
const MOUNT_OPTION =
  /(?<![\w-])(pass(?:word|wd)?2?=)(?:,,|\\.?|"(?!\s*(?:[,}\]:]|$))|[^,"\\\n])+/gim;
/** The password as a separate option, as plugins take it. */
const SEPARATE_OPTION = /("(?:pass|password|passwd)": ?")(?:\\.|[^"\\])+(?=")/gi;
/** `//user:password@host/share`; a password with a slash is encoded there. */
const PASSWORD_IN_ADDRESS = /(\/\/[^\s/:@"']*:)[^\s/"]+@/g;

/**
 * Masks the passwords of network shares in mount options and addresses, which engines repeat in their messages. Use it
 * for text that is shown, or stored next to a backup. If in doubt, it masks more.
 */
export function maskSharePasswords(text: string): string {
  return text
    .replace(MOUNT_OPTION, (match: string, name: string, at: number) => {
      // Keep the reason for a failed mount, which an engine appends after a colon.
      const next = text.charAt(at + match.length);
      const reason = next === '' || next === '\n' ? match.lastIndexOf(': ') : -1;
      return `${name}${MASK}${reason < 0 ? '' : match.slice(reason)}`;
    })
    .replace(SEPARATE_OPTION, `$1${MASK}`)
    .replace(PASSWORD_IN_ADDRESS, `$1${MASK}@`);
}
