#include "base/password_file.h"

#include "base/take_until.h"
#include "base/text_file.h"

namespace banyan {

std::vector<std::string> split_passwords(Bytes text) {
  std::vector<std::string> passwords;
  while (!text.empty())
    if (const Bytes line = trim(take_until(text, '\n')); !line.empty())
      passwords.emplace_back(line);
  return passwords;
}

Result<std::vector<std::string>> read_passwords(Files& files, const std::string& path) {
  TRY(const std::string text, read_text_file(files, path));
  std::vector<std::string> passwords = split_passwords(text);
  if (passwords.empty()) return fail(path + " does not contain a password");
  return passwords;
}

Result<std::string> read_password(Files& files, const std::string& path) {
  TRY(std::vector<std::string> passwords, read_passwords(files, path));
  return std::move(passwords.front());
}

}  // namespace banyan
