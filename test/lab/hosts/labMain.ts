import { labCommand } from "../../../cli/lab/command";

void labCommand().parseAsync(process.argv);
