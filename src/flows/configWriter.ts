/** How a journey changes a configuration file, which may be on a server. */
export interface ConfigWriter {
  changeConfig(file: string, change: (text: string) => string | Promise<string>): Promise<void>;
}
