package io.capstan.jepsen.network.netns;

/** Thrown when network namespaces cannot be set up. The message lists the prerequisites. */
public final class NamespacesUnavailableException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private static final String NEEDED =
      "; network namespaces need Linux, the programs ip (iproute2), nft (nftables), unshare and"
          + " nsenter (util-linux), and root: run it as root, or within `unshare -Urnm`;"
          + " --backend proxy needs none of these";

  NamespacesUnavailableException(String failed) {
    super(failed + NEEDED);
  }

  NamespacesUnavailableException(String failed, Throwable cause) {
    super(failed + NEEDED, cause);
  }
}
