#include "base/text_file.h"

#include <algorithm>
#include <optional>

#include "base/rewrite_in_place.h"

namespace banyan {
namespace {

constexpr Bytes kMark = "\xef\xbb\xbf";  // U+FEFF in UTF-8

enum class ByteOrder : std::uint8_t { little, big };

// Without a mark it is told by its zeros: every second byte of plain English.
std::optional<ByteOrder> order_of_utf16(Bytes text) {
  if (text.starts_with("\xff\xfe")) return ByteOrder::little;
  if (text.starts_with("\xfe\xff")) return ByteOrder::big;
  if (text.size() < 4) return std::nullopt;
  if (text[0] != 0 && text[1] == 0 && text[2] != 0 && text[3] == 0) return ByteOrder::little;
  if (text[0] == 0 && text[1] != 0 && text[2] == 0 && text[3] != 0) return ByteOrder::big;
  return std::nullopt;
}

void append_utf8(std::string& out, std::uint32_t code) {
  const auto add = [&](std::uint32_t byte) { out += static_cast<char>(byte); };
  if (code < 0x80) return add(code);
  if (code < 0x800) {
    add(0xc0 | code >> 6);
  } else if (code < 0x10000) {
    add(0xe0 | code >> 12);
    add(0x80 | (code >> 6 & 0x3f));
  } else {
    add(0xf0 | code >> 18);
    add(0x80 | (code >> 12 & 0x3f));
    add(0x80 | (code >> 6 & 0x3f));
  }
  add(0x80 | (code & 0x3f));
}

std::string from_utf16(Bytes text, ByteOrder order) {
  const auto unit = [&](std::size_t at) -> std::uint32_t {
    const auto first = static_cast<unsigned char>(text[at]);
    const auto second = static_cast<unsigned char>(text[at + 1]);
    return order == ByteOrder::little ? first | second << 8U : first << 8U | second;
  };
  std::string out;
  for (std::size_t at = 0; at + 1 < text.size(); at += 2) {
    std::uint32_t code = unit(at);
    const bool is_pair = code >= 0xd800 && code < 0xdc00 && at + 3 < text.size() &&
                         unit(at + 2) >= 0xdc00 && unit(at + 2) < 0xe000;
    if (is_pair) {
      code = 0x10000 + ((code - 0xd800) << 10) + (unit(at + 2) - 0xdc00);
      at += 2;
    }
    append_utf8(out, code);
  }
  return out;
}

// Carriage returns elsewhere are blanks, as Redis reads them.
void end_lines_in_one_way(std::string& text) {
  if (text.find('\n') == std::string::npos) {
    std::ranges::replace(text, '\r', '\n');
    return;
  }
  std::size_t kept = 0;
  const auto end_line = [&] {
    while (kept > 0 && text[kept - 1] == '\r') --kept;
  };
  for (const char c : text) {
    if (c == '\n') end_line();
    text[kept++] = c;
  }
  end_line();
  text.resize(kept);
}

}  // namespace

Result<std::string> plain_text(Bytes bytes) {
  if (bytes.starts_with(Bytes("\xff\xfe\0\0", 4)) || bytes.starts_with(Bytes("\0\0\xfe\xff", 4)))
    return fail("the file is encoded in UTF-32; save it as UTF-8");
  const auto order = order_of_utf16(bytes);
  std::string text = order ? from_utf16(bytes, *order) : std::string(bytes);
  std::erase(text, '\0');  // blocks that a power cut kept from the disk read as zeros
  std::size_t marks = 0;   // some tools add a mark to a file that already has one
  while (Bytes(text).substr(marks).starts_with(kMark)) marks += kMark.size();
  text.erase(0, marks);
  end_lines_in_one_way(text);
  return text;
}

Result<std::string> read_text_file(Files& files, const std::string& path, bool* has_bare_returns) {
  TRY(const std::string bytes, read_whole_file(files, path));
  if (has_bare_returns != nullptr)
    *has_bare_returns = bytes.contains('\r') && !bytes.contains('\n');
  return plain_text(without_interrupted_rewrite(bytes));
}

static Result<> replace_by_rename(Files& files, const std::string& path, Bytes data,
                                  const std::string& temporary,
                                  Result<std::unique_ptr<File>> created) {
  TRY(std::unique_ptr<File> file, std::move(created));
  TRY_DO(file->write_all(data));
  TRY_DO(file->sync());
  file.reset();
  return files.rename(temporary, path);
}

// What is rewritten in place is decided before anything is written: an I/O error or a full disk
// leaves the old file as it is.
Result<> write_whole_file(Files& files, const std::string& path, Bytes data) {
  const std::string target = files.follow_links(path);
  const std::string temporary = target + ".tmp";
  (void)files.remove(temporary);  // a crash may have left one that cannot be written
  auto created = files.create(temporary);
  const bool can_rename = files.copy_access(target, temporary);
  Result<> written = can_rename
                         ? replace_by_rename(files, target, data, temporary, std::move(created))
                         : rewrite_in_place(files, target, data);
  if (written && can_rename) return files.sync_directory(directory_of(target));
  (void)files.remove(temporary);
  return written;
}

}  // namespace banyan
