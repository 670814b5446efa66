import { fromCondaForge } from "../../payload/otherPrograms";
import { itUnless } from "../../skip";
import { make, renew } from "./renewKeys";

const openssh = fromCondaForge("openssh", "10.5p1");

itUnless(!openssh && "needs micromamba")(
  "renews the new kind of host key of OpenSSH 10.5",
  async () => {
    const result = await renew(
      make("ed25519") + make("mldsa44-ed25519", "mldsa44_ed25519"),
      `${openssh}/bin`,
    );
    expect(result).toEqual([0, "ssh-ed25519", expect.stringMatching(/^ssh-mldsa44/)]);
  },
);
