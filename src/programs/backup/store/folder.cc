#include "programs/backup/store/folder.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <tuple>

#include "os/descriptor.h"

namespace banyan::backup {
namespace {

constexpr Bytes kUnfinished = "unfinished";

// Returns nothing if there is no such file. Files::exists() would hide other errors.
Result<std::optional<std::uint64_t>> size_of_file(const std::string& path) {
  struct stat facts{};
  if (::stat(path.c_str(), &facts) == 0) return static_cast<std::uint64_t>(facts.st_size);
  if (errno == ENOENT) return std::nullopt;
  return os::io_error("examine", path, errno);
}

Result<> make_folder(Files& files, const std::string& path, const std::string& model) {
  if (files.exists(path)) return {};
  TRY_DO(files.make_directories(path));
  give_to_owner_of(model, path);
  return files.sync_directory(directory_of(path));
}

class FileUpload final : public Upload {
 public:
  FileUpload(Files& files, std::string temporary, std::string path, std::unique_ptr<File> file)
      : files_(files),
        temporary_(std::move(temporary)),
        path_(std::move(path)),
        file_(std::move(file)) {}
  ~FileUpload() override { ::unlink(temporary_.c_str()); }
  FileUpload(const FileUpload&) = delete;
  FileUpload& operator=(const FileUpload&) = delete;

  Result<> append(Bytes bytes) override { return file_->write_all(bytes); }

  Result<> commit() override {
    TRY_DO(prepare());
    TRY_DO(files_.rename(temporary_, path_));
    return files_.sync_directory(directory_of(path_));
  }

  // NFS has links but no exclusive rename, and some other file systems are the other way round.
  Result<> commit_if_absent() {
    TRY_DO(prepare());
    int result = ::link(temporary_.c_str(), path_.c_str());
    if (result != 0 && (errno == EPERM || errno == EOPNOTSUPP))
      result = ::renameat2(AT_FDCWD, temporary_.c_str(), AT_FDCWD, path_.c_str(), RENAME_NOREPLACE);
    if (result != 0 && errno == EEXIST) return {};
    if (result != 0) return os::io_error("create", path_, errno);
    return files_.sync_directory(directory_of(path_));
  }

 private:
  Result<> prepare() {
    TRY_DO(file_->sync());
    return make_folder(files_, directory_of(path_), directory_of(temporary_));
  }

  Files& files_;
  const std::string temporary_, path_;
  const std::unique_ptr<File> file_;
};

class Folder final : public Destination {
 public:
  Folder(Env& env, std::string root)
      : files_(env.files()), root_(std::move(root)), own_name_(random_hex(env, 16)) {}

  Result<std::vector<StoredObject>> list(Bytes folder) override {
    std::vector<StoredObject> objects;
    TRY(const auto is_there, size_of_file(path_of(folder)));
    if (!is_there) return objects;
    TRY(const std::vector<std::string> names, files_.list(path_of(folder)));
    for (const std::string& each : names) {
      std::string name = fmt::format("{}/{}", folder, each);
      TRY(const auto size, size_of_file(path_of(name)));
      if (size) objects.push_back({std::move(name), *size});
    }
    return objects;
  }

  Result<std::string> read(const std::string& name, std::uint64_t offset,
                           std::size_t size) override {
    TRY(const auto whole, size_of_file(path_of(name)));
    if (!whole) return missing(name);
    TRY(const std::unique_ptr<File> file, files_.open_read(path_of(name)));
    TRY(const std::uint64_t length, file->size());
    TRY_DO(file->seek(offset));
    std::string content(std::min<std::uint64_t>(size, length - std::min(length, offset)), '\0');
    for (std::size_t done = 0; done < content.size();) {
      TRY(const std::size_t count, file->read(content.data() + done, content.size() - done));
      done += count;
      if (count == 0) content.resize(done);
    }
    return content;
  }

  Result<> put(const std::string& name, Bytes content) override {
    TRY(const std::unique_ptr<FileUpload> upload, begin(name));
    TRY_DO(upload->append(content));
    return upload->commit();
  }

  Result<> put_if_absent(const std::string& name, Bytes content) override {
    TRY(const std::unique_ptr<FileUpload> upload, begin(name));
    TRY_DO(upload->append(content));
    return upload->commit_if_absent();
  }

  Result<std::unique_ptr<Upload>> begin_upload(const std::string& name, std::uint64_t) override {
    TRY(std::unique_ptr<Upload> upload, begin(name));
    return upload;
  }

  Result<> remove(const std::string& name) override {
    const std::string path = path_of(name);
    if (::unlink(path.c_str()) != 0 && errno != ENOENT) return os::io_error("remove", path, errno);
    return {};
  }

  Result<> remove_unfinished() override {
    TRY(const std::vector<StoredObject> objects, list(kUnfinished));
    for (const StoredObject& object : objects) TRY_DO(remove(object.name));
    return {};
  }

  // A file server stamps the folder by its own clock. This needs no room on the disk.
  Result<UnixMs> read_clock() override {
    if (::utimensat(AT_FDCWD, root_.c_str(), nullptr, 0) != 0)
      return os::io_error("set the time of", root_, errno);
    return files_.modified(root_);
  }
  bool is_remote() const override { return false; }

 private:
  std::string path_of(Bytes name) const { return fmt::format("{}/{}", root_, name); }

  // If the folder has vanished, for example with its mount, it must not be made anew and empty.
  Result<std::unique_ptr<FileUpload>> begin(const std::string& name) {
    if (!files_.exists(root_)) return os::io_error("write to", root_, ENOENT);
    TRY_DO(make_folder(files_, path_of(kUnfinished), root_));
    std::string temporary = fmt::format("{}/{}-{}-{}", path_of(kUnfinished), own_name_, ::gettid(),
                                        name.substr(name.find('/') + 1));
    TRY(std::unique_ptr<File> file, files_.create(temporary));
    give_to_owner_of(path_of(kUnfinished), temporary);
    return std::make_unique<FileUpload>(files_, std::move(temporary), path_of(name),
                                        std::move(file));
  }

  Files& files_;
  const std::string root_;
  const std::string own_name_;  // in temporary names, so that a repeated error has the same text
};

}  // namespace

// Some file systems have no owners, and NFS may treat root as nobody, so a failure is ignored.
void give_to_owner_of(const std::string& model, const std::string& path) {
  struct stat facts{};
  if (::geteuid() == 0 && ::stat(model.c_str(), &facts) == 0)
    std::ignore = ::lchown(path.c_str(), facts.st_uid, facts.st_gid);
}

Result<std::unique_ptr<Destination>> open_folder(Env& env, const std::string& path,
                                                 bool may_create) {
  if (may_create) TRY_DO(make_folder(env.files(), path, directory_of(path)));
  TRY_DO(env.files().list(path));
  return std::make_unique<Folder>(env, path);
}

}  // namespace banyan::backup
