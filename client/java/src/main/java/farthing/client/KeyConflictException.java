package farthing.client;

import farthing.client.FarthingException.Kind;

/**
 * The key was used before with other content. That first request may have paid, so a new key could
 * pay twice. Its kind is {@code DECLINED}.
 */
public final class KeyConflictException extends FarthingException {
  private static final long serialVersionUID = 1;

  KeyConflictException(String status) {
    super(
        Kind.DECLINED,
        status,
        "declined: " + status + "; this key was used with other content, which may have been paid");
  }
}
