#include "scripts/escapes.h"

#include "scripts/tokens.h"

namespace banyan::scripts {

std::string with_plain_escapes(Bytes code) {
  if (!code.contains('\\')) return std::string(code);
  constexpr Bytes kEscapes = "abfnrtv\\\"'\r\n0123456789";
  std::string changed;
  const char* copied = code.data();
  (void)visit_tokens(code, [&](const Token& token) {
    if (token.kind != Token::Kind::escaped_string) return;
    for (std::size_t at = 0; (at = token.text.find('\\', at)) != Bytes::npos; at += 2) {
      if (kEscapes.contains(token.text[at + 1])) continue;
      changed.append(copied, &token.text[at]);
      copied = &token.text[at + 1];
    }
  });
  return changed.append(copied, code.data() + code.size());
}

}  // namespace banyan::scripts
