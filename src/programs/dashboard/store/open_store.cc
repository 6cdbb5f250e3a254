#include "programs/dashboard/store/open_store.h"

#include "base/text_file.h"
#include "programs/dashboard/store/etcd_store.h"
#include "programs/dashboard/store/file_store.h"
#include "programs/dashboard/store/zookeeper_store.h"

namespace banyan::dashboard {
namespace {

Result<std::string> read_password(Files& files, const std::string& path) {
  TRY_IN(const std::string text, read_text_file(files, path), "--store-password-file");
  const Bytes password = trim(Bytes(text).substr(0, text.find('\n')));
  if (password.empty()) return fail(path + ": its first line must be the password");
  return std::string(password);
}

// The files are read again for each request, but a misspelt name should already fail at startup.
Result<> check_readable(Files& files, const HttpTls& tls) {
  for (const std::string& path : {tls.ca_file, tls.certificate_file, tls.key_file})
    if (!path.empty()) TRY_DO(read_whole_file(files, path));
  return {};
}

}  // namespace

Result<std::unique_ptr<Store>> open_store(Env& env, const std::string& place,
                                          const StoreAccess& access, const std::string& page,
                                          StoreLog log) {
  if (!is_shared(place)) {
    TRY_IN(std::unique_ptr<Store> file, FileStore::open(env, place), place);
    return file;
  }
  TRY(StorePlace shared, parse_store_url(place, access));
  if (!access.password_file.empty()) {
    TRY(shared.password, read_password(env.files(), access.password_file));
  }
  Loop& loop = env.main_loop();
  if (shared.kind == StorePlace::Kind::zookeeper)
    return std::make_unique<ZooKeeperStore>(loop, shared, page, std::move(log));
  TRY_DO(check_readable(env.files(), shared.tls));
  TRY(std::unique_ptr<HttpClient> http, env.make_http_client(loop));
  return std::make_unique<EtcdStore>(loop, std::move(http), shared, page, std::move(log));
}

}  // namespace banyan::dashboard
