#include "base/text_file.h"

#include <fmt/core.h>
#include <iconv.h>

#include <algorithm>

#include "base/rewrite_in_place.h"

namespace banyan {
namespace {

constexpr Bytes kMark = "\xef\xbb\xbf";  // U+FEFF in UTF-8

// The byte order mark at the beginning of `text` tells iconv the order.
Result<std::string> from_utf16(std::string text) {
  auto* const converter = iconv_open("UTF-8", "UTF-16");
  if (converter == reinterpret_cast<iconv_t>(-1))
    return fail("this system cannot read UTF-16; save the file as UTF-8");
  std::string converted(2 * text.size(), '\0');
  char *from = text.data(), *to = converted.data();
  std::size_t unread = text.size(), room = converted.size();
  iconv(converter, &from, &unread, &to, &room);
  iconv_close(converter);
  if (unread > 1)  // without_interrupted_rewrite() can leave half of the last line end
    return fail(fmt::format("the file is not valid UTF-16 at byte {}; save it as UTF-8",
                            text.size() - unread));
  converted.resize(converted.size() - room);
  return converted;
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
  if (bytes.size() >= 2 && (bytes[0] == 0) != (bytes[1] == 0))
    return fail("the file looks like UTF-16 without a byte order mark; save it as UTF-8");
  std::string text(bytes);
  if (bytes.starts_with("\xff\xfe") || bytes.starts_with("\xfe\xff")) {
    TRY(text, from_utf16(std::move(text)));
  }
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
