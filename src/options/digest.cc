#include "options/digest.h"

#include <fmt/core.h>

#include "base/crc.h"
#include "options/passwords.h"

namespace banyan::options {

std::string digest_of(Words words) {
  std::string text;
  for (bool is_password = false; const std::string& word : words) {
    text += is_password ? std::string(kHidden) : without_passwords(word, words);
    text += '\n';
    is_password = word.starts_with("--") && word.ends_with("password");
  }
  return fmt::format("{:016x}", crc64(0, text));
}

}  // namespace banyan::options
