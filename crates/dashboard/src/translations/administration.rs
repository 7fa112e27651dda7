//! Labels of the forms that edit settings, and of tokens and tenants.

labels! {
    NotSaved "Not saved" "未保存"
    DiscardEdits "Discard edits" "放弃编辑"
    GlobalCapIs "The global cap is {} jobs. The reserves must add up to less than that."
        "总上限为 {} 个任务，各通道的保留之和必须小于该值。"
    TokenSettings "Settings" "设置"
    ChangeToken "Change token {}" "修改令牌 {}"
    ChangeTokenAsks "The change takes effect within ten seconds. A token without a date never expires."
        "修改将在十秒内生效。未填写时间的令牌永不过期。"
    Allowed "Yes" "是"
    NotAllowed "No" "否"
    RevokeOwnAsks "You're signed in with this token. You'll be signed out, and you'll need another token to sign in."
        "你正在使用此令牌登录。吊销后你将被登出，需要用其他令牌才能再次登录。"
    RevokeMaybeOwnAsks "You're signed in with one of the two tokens that have this name. If it's this one, you'll be signed out."
        "你正在使用这两个同名令牌之一登录。如果正是此令牌，你将被登出。"
    TokenNeedsCommand "This name can't be part of a URL. To revoke the token, have someone with access to the database run `judge-relay tokens revoke NAME`."
        "此名称无法用于网址。如需吊销，请让能访问数据库的人运行 `judge-relay tokens revoke NAME`。"
    UnknownTenant "The tenant “{}” doesn't have any tokens or submissions. Check the spelling."
        "租户“{}”没有任何令牌或提交，请检查拼写。"
}
