import type { ClusterConfig } from '../../core/config/parse';
import { parseCopyAddress } from '../../core/copies/copyAddress';
import { expandHome } from '../../core/util/home';
import { locationProblem } from '../../flows/copies/addLocation';
import type { LocationPrompts } from '../../flows/copies/findLocation';
import { withBucketKeys } from '../bucketKeys';
import type { Cli } from '../cli';
import { askText } from '../terminal/questions';
import { absolutePath } from '../terminal/terminal';
import { serverOption } from '../terminal/programCall';

/** Asks for a location in one line. */
export function locationPrompts(cli: Cli, config: ClusterConfig): LocationPrompts {
  let hasExamples = false;
  return {
    askAddress() {
      if (!hasExamples) printExamples(cli);
      hasExamples = true;
      return askAddress(cli, config);
    },
    withKeys: (address, test) => withBucketKeys(cli, address, () => test({})),
    wantsRetry(_address, error) {
      cli.out.error(error);
      return Promise.resolve(false);
    },
  };
}

function printExamples({ out }: Cli): void {
  const [, machine = 'this machine'] = serverOption();
  out.note(
    [
      `A copy keeps the backups if ${machine} is lost. Examples of a location:`,
      '  s3://BUCKET/PREFIX?endpoint=https://HOST   (Amazon needs no endpoint)',
      '  rclone:REMOTE:PATH',
      '  /mnt/nas/backups',
    ].join('\n'),
  );
}

async function askAddress(cli: Cli, config: ClusterConfig): Promise<string | undefined> {
  const typed = await askText(cli, 'Location for copies (Enter for none)', '', (text) => {
    if (/^(y|yes|n|no|none)$/i.test(text)) return 'Enter a location, or only press Enter.';
    return text === '' ? undefined : locationProblem(config, addressOf(cli, text));
  });
  return typed === '' ? undefined : addressOf(cli, typed);
}

/** A typed folder starts at the working directory, but one in the configuration would start at its file. */
function addressOf({ terminal }: Cli, typed: string): string {
  const address = parseCopyAddress(typed);
  const isFolder = typeof address === 'object' && address.kind === 'folder';
  return isFolder ? absolutePath(terminal, expandHome(typed)) : typed;
}
